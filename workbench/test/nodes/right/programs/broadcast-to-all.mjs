import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()

node.on("topology", () => {})

node.on("broadcast", (src, { message }) => {
  messages.add(message)
  for (const id of node.ids) {
    if (id !== node.id) node.send(id, { type: "add", message })
  }
})

node.on("add", (src, { message }) => {
  messages.add(message)
})

node.on("read", () => ({ messages: Array.from(messages) }))

node.run()
