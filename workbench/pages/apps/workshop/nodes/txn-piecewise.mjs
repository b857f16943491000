import { Node } from "./maelstrom.mjs"

const node = new Node()

// Each register with its version. The highest version wins on every node.
const registers = {}
let clock = 0

node.on("txn", async (src, { txn }) => {
  const done = []
  for (const [f, key, value] of txn) {
    // Each operation takes a moment, as on a real disk.
    await new Promise((resolve) => setTimeout(resolve, 1))
    if (f === "w") {
      share({ [key]: { value, version: [++clock, node.id] } })
    }
    done.push([f, key, f === "w" ? value : (registers[key]?.value ?? null)])
  }
  return { txn: done }
})

function share(writes) {
  merge(writes)
  for (const to of node.ids) {
    if (to !== node.id) {
      deliver(to, { type: "merge", writes })
    }
  }
}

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
