import { Node } from "./maelstrom.mjs"

const node = new Node()

const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  // What happens to the message?
})

node.on("read", () => ({ messages: [...seen] }))

node.run()
