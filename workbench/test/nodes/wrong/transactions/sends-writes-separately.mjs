// Sends each write of a transaction on its own, so a peer shows intermediate values.
// `glomers test 6c --strict --nemesis "" --latency 10 --latency-dist exponential --time-limit 1` finds G1b.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const registers = {}
let clock = 0

async function tell(other, body) {
  while (true) {
    try {
      await node.call(other, body)
      return
    } catch {}
  }
}

const isNewer = (a, b) => !b || a.clock > b.clock || (a.clock === b.clock && a.by > b.by)

node.on("txn", (src, { txn }) => {
  const answer = []
  for (const [f, key, value] of txn) {
    if (f === "w") {
      registers[key] = { value, clock: ++clock, by: node.id }
      for (const other of node.ids) tell(other, { type: "write", key, register: registers[key] })
      answer.push([f, key, value])
    } else {
      answer.push([f, key, registers[key]?.value ?? null])
    }
  }
  return { txn: answer }
})

node.on("write", (src, { key, register }) => {
  clock = Math.max(clock, register.clock)
  if (isNewer(register, registers[key])) registers[key] = register
})

node.run()
