// Sends each write once, without a version.
// `glomers test 6b --strict --rate 100 --time-limit 2` finds unheard-writes.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const registers = {}

node.on("txn", (src, { txn }) => {
  const answer = []
  for (const [f, key, value] of txn) {
    if (f === "w") {
      registers[key] = value
      for (const other of node.ids) node.send(other, { type: "write", key, value })
      answer.push([f, key, value])
    } else {
      answer.push([f, key, registers[key] ?? null])
    }
  }
  return { txn: answer }
})

node.on("write", (src, { key, value }) => {
  registers[key] = value
})

node.run()
