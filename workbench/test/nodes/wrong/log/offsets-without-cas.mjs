// Takes the next offset from lin-kv by a read and a write, without compare-and-set.
// `glomers test 5b --rate 100 --latency 10 --time-limit 2` finds inconsistent-offsets.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const committed = {}
const orNull = (error) => (error.code === 20 ? null : Promise.reject(error))
const get = (key) => node.call("lin-kv", { type: "read", key }).then(({ value }) => value, orNull)
node.on("send", async (_, { key, msg }) => {
  const offset = (await get(`next ${key}`)) ?? 0
  await node.call("lin-kv", { type: "write", key: `next ${key}`, value: offset + 1 })
  await node.call("lin-kv", { type: "write", key: `${key}/${offset}`, value: msg })
  return { offset }
})
node.on("poll", async (_, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    for (let offset = from; offset < from + 5; offset++) {
      const msg = await get(`${key}/${offset}`)
      if (msg === null) break
      msgs[key] = [...(msgs[key] ?? []), [offset, msg]]
    }
  }
  return { msgs }
})
node.on("commit_offsets", (_, { offsets }) => void Object.assign(committed, offsets))
node.on("list_committed_offsets", (_, { keys }) => ({
  offsets: Object.fromEntries(keys.filter((key) => key in committed).map((key) => [key, committed[key]]))
}))
node.run()
