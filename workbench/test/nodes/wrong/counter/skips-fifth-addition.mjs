// Gossips all counts for ever, so no lost message matters, but n0 skips its fifth addition.
// `glomers test 4 --rate 20 --time-limit 10 --seed 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const counts = {}
let adds = 0
node.on("add", (src, { delta }) => {
  if (node.id === "n0" && ++adds === 5) {
    return
  }
  counts[node.id] = (counts[node.id] ?? 0) + delta
})
node.on("gossip", (src, body) => {
  for (const [id, n] of Object.entries(body.counts)) {
    counts[id] = Math.max(n, counts[id] ?? 0)
  }
})
node.on("read", () => ({ value: Object.values(counts).reduce((a, b) => a + b, 0) }))
setInterval(() => {
  for (const to of node.ids) {
    if (to !== node.id) {
      node.send(to, { type: "gossip", counts, protocol: 1 })
    }
  }
}, 200)
node.run()
