// Acknowledges and resends, but an acknowledgement empties the whole outbox, not only its value.
// `glomers test 3c --time-limit 20` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const seen = new Set()
const outbox = {}
setInterval(() => {
  for (const to in outbox) for (const value of outbox[to]) node.send(to, { type: "tell", value })
}, 900)
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => {
  seen.add(message)
  for (const to of node.ids.filter((id) => id !== node.id)) {
    ;(outbox[to] ??= []).push(message)
    node.send(to, { type: "tell", value: message })
  }
})
node.on("tell", (src, { value }) => {
  seen.add(value)
  node.send(src, { type: "got", value })
})
node.on("got", (src) => {
  outbox[src] = []
})
node.on("read", () => ({ messages: [...seen] }))
node.run()
