// Gossips its total, and keeps the greatest total instead of the sum.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
let total = 0
node.on("add", (src, { delta }) => {
  total += delta
})
node.on("total", (src, body) => {
  total = Math.max(total, body.total)
})
setInterval(() => {
  for (const to of node.ids ?? []) if (to !== node.id) node.send(to, { type: "total", total })
}, 500)
node.on("read", () => ({ value: total }))
node.run()
