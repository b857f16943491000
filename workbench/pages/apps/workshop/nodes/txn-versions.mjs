import { Node } from "./maelstrom.mjs"

const node = new Node()

// Each register with its version. The highest version wins on every node.
const registers = {}
let clock = 0

node.on("txn", (src, { txn }) => {
  const version = [++clock, node.id]
  const writes = {}
  const done = txn.map(([f, key, value]) => {
    if (f === "w") {
      writes[key] = { value, version }
    }
    return [f, key, (writes[key] ?? registers[key])?.value ?? null]
  })
  // All writes of a transaction appear at once, here and elsewhere.
  merge(writes)
  for (const to of node.ids) {
    if (to !== node.id) {
      deliver(to, { type: "merge", writes })
    }
  }
  return { txn: done }
})

node.on("merge", (src, { writes }) => merge(writes))

function merge(writes) {
  for (const [key, write] of Object.entries(writes)) {
    clock = Math.max(clock, write.version[0])
    if (isNewer(write, registers[key])) {
      registers[key] = write
    }
  }
}

function isNewer({ version: [time, name] }, old) {
  return old === undefined || time > old.version[0] || (time === old.version[0] && name > old.version[1])
}

/** Sends a message again until it is answered. */
async function deliver(to, body) {
  try {
    await node.call(to, body)
  } catch {
    deliver(to, body)
  }
}

node.run()
