// Resends its writes, but they have no versions, so the write that arrives last wins.
// `glomers test 6b --strict --time-limit 1` finds final-reads-disagree.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const registers = {}
node.on("tell", (src, { key, value }) => {
  registers[key] = value
})
async function tell(to, key, value) {
  for (;;) {
    try {
      return await node.call(to, { type: "tell", key, value })
    } catch {}
  }
}
node.on("txn", (src, { txn }) => ({
  txn: txn.map(([f, key, value]) => {
    if (f === "w") {
      registers[key] = value
      for (const to of node.ids) if (to !== node.id) tell(to, key, value)
    }
    return [f, key, registers[key] ?? null]
  })
}))
node.run()
