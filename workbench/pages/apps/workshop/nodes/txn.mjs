import { Node } from "./maelstrom.mjs"

const node = new Node()

const registers = {}

node.on("txn", (src, { txn }) => ({
  txn: txn.map(([f, key, value]) => {
    if (f === "w") {
      registers[key] = value
    }
    return [f, key, registers[key] ?? null]
  })
}))

node.run()
