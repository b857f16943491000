import { Node } from "./maelstrom.mjs"

const node = new Node()

const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  seen.add(message)
})

node.on("read", () => ({ messages: [...seen] }))

node.run()
