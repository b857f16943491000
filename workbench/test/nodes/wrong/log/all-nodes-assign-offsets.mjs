// Both nodes assign offsets, and copy their records to each other.
// `glomers test 5b --rate 100 --latency 50 --time-limit 1` finds inconsistent-offsets.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const logs = {}
const committed = {}
const other = () => node.ids.find((id) => id !== node.id)
node.on("send", (src, { key, msg }) => {
  logs[key] ??= []
  node.send(other(), { type: "copy", key, msg })
  return { offset: logs[key].push(msg) - 1 }
})
node.on("copy", (src, { key, msg }) => {
  logs[key] ??= []
  logs[key].push(msg)
})
node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, i) => [from + i, msg])
  }
  return { msgs }
})
node.on("commit_offsets", (src, { offsets }) => {
  for (const [key, offset] of Object.entries(offsets)) committed[key] = Math.max(committed[key] ?? 0, offset)
})
node.on("list_committed_offsets", () => ({ offsets: committed }))
node.run()
