// Its versions are the time and the node's name, so two writes of a node in one millisecond have the same version.
// `glomers test 6b --strict --time-limit 1` finds final-reads-disagree.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const registers = {}

async function tell(other, body) {
  while (true) {
    try {
      await node.call(other, body)
      return
    } catch {}
  }
}

node.on("txn", (src, { txn }) => {
  const answer = []
  for (const [f, key, value] of txn) {
    if (f === "w") {
      registers[key] = { value, time: Date.now() + node.id }
      for (const other of node.ids) tell(other, { type: "write", key, value, time: registers[key].time })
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
