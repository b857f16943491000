import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()
let batch = []

node.on("topology", () => {})

node.on("broadcast", (src, { message }) => {
  messages.add(message)
  batch.push(message)
})

setInterval(() => {
  if (batch.length === 0) return
  for (const id of node.ids) {
    if (id !== node.id) node.send(id, { type: "batch", batch })
  }
  batch = []
}, 1700)

node.on("batch", (src, { batch }) => {
  for (const message of batch) messages.add(message)
})

node.on("read", () => ({ messages: [...messages] }))

node.run()
