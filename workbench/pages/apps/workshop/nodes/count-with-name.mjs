import { Node } from "./maelstrom.mjs"

const node = new Node()

let next = 0

node.on("generate", () => ({ id: `${node.id}-${next++}` }))

node.run()
