import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = []

node.on("topology", () => {})

node.on("broadcast", (src, body) => {
  messages.push(body.message)
})

node.on("read", () => {
  return { messages }
})

node.run()
