// Sends each value as text, and its peers keep that text.
// `glomers test 3b --time-limit 2` finds wrong-type.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const seen = new Set()
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => {
  seen.add(message)
  for (const to of node.ids) {
    if (to !== node.id) {
      node.send(to, { type: "tell", text: `${message}` })
    }
  }
})
node.on("tell", (_, { text }) => void seen.add(text))
node.on("read", () => ({ messages: [...seen] }))
node.run()
