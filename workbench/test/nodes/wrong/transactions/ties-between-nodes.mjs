// Resends its writes, and the newest write wins, but two nodes can write in the same millisecond.
// `glomers test 6b --strict --time-limit 1` finds final-reads-disagree.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const db = {}

// the newest write wins
node.on("txn", (src, { txn }) => {
  const writes = []
  const result = txn.map(([f, key, value]) => {
    if (f === "r") return [f, key, db[key]?.value ?? null]
    db[key] = { value, time: Date.now() }
    writes.push([key, db[key]])
    return [f, key, value]
  })
  for (const other of node.ids) {
    if (other !== node.id) copy(other, writes)
  }
  return { txn: result }
})

async function copy(other, writes) {
  while (true) {
    try {
      await node.call(other, { type: "copy", writes })
      return
    } catch {}
  }
}

node.on("copy", (src, { writes }) => {
  for (const [key, entry] of writes) {
    if (!db[key] || entry.time > db[key].time) db[key] = entry
  }
})

node.run()
