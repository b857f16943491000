// A log in lin-kv with a key for each record. A poll reads its records one by one, so a latency makes it slow.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const read = (key) =>
  node.call("lin-kv", { type: "read", key }).then(
    ({ value }) => value,
    () => undefined
  )

async function change(key, next) {
  for (;;) {
    const from = (await read(key)) ?? -1
    const to = next(from)
    try {
      await node.call("lin-kv", { type: "cas", key, from, to, create_if_not_exists: true })
      return to
    } catch {}
  }
}

node.on("send", async (src, { key, msg }) => {
  const offset = await change(`top/${key}`, (top) => top + 1)
  await node.call("lin-kv", { type: "write", key: `record/${key}/${offset}`, value: msg })
  return { offset }
})

node.on("poll", async (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) {
    msgs[key] = []
    for (let offset = offsets[key]; ; offset++) {
      const msg = await read(`record/${key}/${offset}`)
      if (msg === undefined) break
      msgs[key].push([offset, msg])
    }
  }
  return { msgs }
})

node.on("commit_offsets", async (src, { offsets }) => {
  for (const key in offsets) await change(`commit/${key}`, (old) => Math.max(old, offsets[key]))
})

node.on("list_committed_offsets", async (src, { keys }) => {
  const offsets = {}
  for (const key of keys) offsets[key] = await read(`commit/${key}`)
  return { offsets }
})

node.run()
