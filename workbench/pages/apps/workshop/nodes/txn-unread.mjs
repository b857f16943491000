import { Node } from "./maelstrom.mjs"

const node = new Node()

const registers = {}

node.on("txn", (src, { txn }) => {
  for (const [f, key, value] of txn) {
    if (f === "w") {
      registers[key] = value
    }
  }
  return { txn }
})

node.run()
