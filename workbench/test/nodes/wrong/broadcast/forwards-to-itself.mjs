// Forwards every value to all nodes, itself included, even if the value is not new.
// `glomers test 3b --time-limit 2` finds endless-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  seen.add(message)
  for (const other of node.ids) {
    node.send(other, { type: "broadcast", message })
  }
})

node.on("read", () => ({ messages: [...seen] }))

node.run()
