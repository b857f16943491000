// Tries the compare-and-set of a commit once, and passes the store's refusal on to its client.
// `glomers test 5b --time-limit 3` finds refused-commit.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const read = (key, missing) =>
  node.call("lin-kv", { type: "read", key }).then(
    ({ value }) => value,
    () => missing
  )
const cas = (key, from, to) => node.call("lin-kv", { type: "cas", key, from, to, create_if_not_exists: true })

async function append(key, msg) {
  const log = await read(`log ${key}`, [])
  return cas(`log ${key}`, log, [...log, msg]).then(
    () => ({ offset: log.length }),
    () => append(key, msg)
  )
}

node.on("send", (_, { key, msg }) => append(key, msg))
node.on("poll", async (_, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (await read(`log ${key}`, [])).slice(from).map((msg, index) => [from + index, msg])
  }
  return { msgs }
})
node.on("commit_offsets", async (_, { offsets }) => {
  for (const [key, offset] of Object.entries(offsets)) {
    const old = await read(`commit ${key}`, -1)
    if (offset > old) await cas(`commit ${key}`, old, offset)
  }
})
node.on("list_committed_offsets", async (_, { keys }) => {
  const offsets = {}
  for (const key of keys) offsets[key] = await read(`commit ${key}`, 0)
  return { offsets }
})
node.run()
