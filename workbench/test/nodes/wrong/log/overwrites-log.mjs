// Keeps each log in one value of lin-kv, and writes that value without compare-and-set.
// `glomers test 5b --rate 100 --latency 10 --time-limit 2` finds inconsistent-offsets.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const committed = {}

// The logs are in lin-kv: one list for each key
async function load(key) {
  try {
    const { value } = await node.call("lin-kv", { type: "read", key })
    return value
  } catch {
    return []
  }
}

node.on("send", async (src, { key, msg }) => {
  const log = await load(key)
  log.push(msg)
  await node.call("lin-kv", { type: "write", key, value: log })
  return { offset: log.length - 1 }
})

node.on("poll", async (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) {
    const log = await load(key)
    msgs[key] = log.map((msg, i) => [i, msg]).slice(offsets[key])
  }
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => {
  Object.assign(committed, offsets)
})

node.on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
