import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()

node.on("topology", () => {})

// Each node tells its column, and those tell their rows.
const columnOf = (id) => Number(id.slice(1)) % 5
const rowOf = (id) => Math.floor(Number(id.slice(1)) / 5)

node.on("broadcast", (src, { message }) => {
  messages.add(message)
  for (const id of node.ids) {
    if (id !== node.id && columnOf(id) === columnOf(node.id)) node.send(id, { type: "column", message })
  }
  tellRow(message)
})

node.on("column", (src, { message }) => {
  messages.add(message)
  tellRow(message)
})

function tellRow(message) {
  for (const id of node.ids) {
    if (id !== node.id && rowOf(id) === rowOf(node.id)) node.call(id, { type: "row", message })
  }
}

node.on("row", (src, { message }) => {
  messages.add(message)
})

node.on("read", () => ({ messages: [...messages] }))

node.run()
