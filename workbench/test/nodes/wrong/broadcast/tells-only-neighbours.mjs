// Tells its neighbours each value of a client, but they do not pass it on.
// `glomers test 3b --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()
let neighbours

node.on("topology", (src, body) => {
  neighbours = body.topology[node.id]
})

node.on("broadcast", (src, { message }) => {
  messages.add(message)
  neighbours.forEach((id) => node.send(id, { type: "add", message }))
})

node.on("add", (src, { message }) => {
  messages.add(message)
})

node.on("read", () => ({ messages: [...messages] }))

node.run()
