// Forwards sends to n0, but answers polls from its own logs, which stay empty.
// `glomers test 5b --strict --rate 100 --time-limit 1` finds hidden-records.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const logs = {}
const committed = {}

node.on("send", (src, body) => {
  if (node.id !== "n0") return node.call("n0", body)
  const { key, msg } = body
  logs[key] ??= []
  return { offset: logs[key].push(msg) - 1 }
})

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, index) => [from + index, msg])
  }
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => {
  Object.assign(committed, offsets)
})

node.on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
