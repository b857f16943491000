import { Node } from "./maelstrom.mjs"

const node = new Node()

node.on("echo", (src, { echo }) => {
  return { echo: "hello" }
})

node.run()
