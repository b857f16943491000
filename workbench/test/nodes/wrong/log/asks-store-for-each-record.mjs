// Asks lin-kv for every offset, which costs too many messages, and writes commits without compare-and-set.
// `glomers test 5c --strict --time-limit 1 --network ideal --interventions "delay n1 lin-kv 2 500" --operations '[{"time":0,"client":0,"f":"send","value":[["send","0",1]]},{"time":0,"client":0,"f":"assign","value":["0"]},{"time":0,"client":1,"f":"assign","value":["0"]},{"time":1e8,"client":1,"f":"poll","value":[["poll"]]},{"time":2e8,"client":0,"f":"send","value":[["send","0",2]]},{"time":3e8,"client":0,"f":"poll","value":[["poll"]]},{"time":9e8,"client":0,"f":"assign","value":["0"]}]'` finds lost-commit.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const logs = {}

async function read(key) {
  try {
    return (await node.call("lin-kv", { type: "read", key })).value
  } catch {
    return undefined
  }
}

// The store numbers the messages, and the other node gets a copy.
node.on("send", async (src, { key, msg }) => {
  for (;;) {
    const last = (await read(key)) ?? 0
    try {
      await node.call("lin-kv", { type: "cas", key, from: last, to: last + 1, create_if_not_exists: true })
      for (const id of node.ids) node.send(id, { type: "copy", key, offset: last, msg })
      return { offset: last }
    } catch {}
  }
})

node.on("copy", (src, { key, offset, msg }) => {
  logs[key] ??= []
  logs[key][offset] = msg
})

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) {
    msgs[key] = []
    for (let i = offsets[key]; logs[key]?.[i] !== undefined; i++) msgs[key].push([i, logs[key][i]])
  }
  return { msgs }
})

node.on("commit_offsets", async (src, { offsets }) => {
  for (const key in offsets) await node.call("lin-kv", { type: "write", key: "commit " + key, value: offsets[key] })
})

node.on("list_committed_offsets", async (src, { keys }) => {
  const offsets = {}
  for (const key of keys) {
    const offset = await read("commit " + key)
    if (offset !== undefined) offsets[key] = offset
  }
  return { offsets }
})

node.run()
