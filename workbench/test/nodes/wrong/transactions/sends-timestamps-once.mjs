// Sends each write once, with the time as its version.
// `glomers test 6b --strict --rate 100 --time-limit 2` finds unheard-writes.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const registers = {}

node.on("txn", (src, { txn }) => {
  const answer = []
  for (const [f, key, value] of txn) {
    if (f === "w") {
      registers[key] = { value, time: Date.now() }
      for (const other of node.ids) node.send(other, { type: "write", key, value, time: registers[key].time })
      answer.push([f, key, value])
    } else {
      answer.push([f, key, registers[key]?.value ?? null])
    }
  }
  return { txn: answer }
})

node.on("write", (src, { key, value, time }) => {
  if (!registers[key] || time > registers[key].time) registers[key] = { value, time }
})

node.run()
