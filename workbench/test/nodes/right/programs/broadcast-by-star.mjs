import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()

node.on("topology", () => {})

node.on("broadcast", (src, { message }) => {
  messages.add(message)
  if (node.id === "n0") tellAll(src, message)
  else node.send("n0", { type: "share", message })
})

node.on("share", (src, { message }) => {
  messages.add(message)
  if (node.id === "n0") tellAll(src, message)
})

function tellAll(src, message) {
  for (const id of node.ids) {
    if (id !== "n0" && id !== src) node.send(id, { type: "share", message })
  }
}

node.on("read", () => ({ messages: [...messages] }))

node.run()
