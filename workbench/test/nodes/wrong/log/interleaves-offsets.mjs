// n0 assigns even offsets and n1 odd ones, so a record can arrive after a record with a higher offset.
// `glomers test 5b --rate 100 --time-limit 2` finds poll-skip.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

// n0 gives out even offsets and n1 odd ones, so no two messages share one.
const logs = {}
const committed = {}
let next = {}

node.on("send", (src, { key, msg }) => {
  next[key] ??= node.id === "n0" ? 0 : 1
  const offset = next[key]
  next[key] += 2
  keep({ key, offset, msg })
  for (const id of node.ids) if (id !== node.id) node.send(id, { type: "keep", key, offset, msg })
  return { offset }
})

function keep({ key, offset, msg }) {
  logs[key] ??= []
  logs[key].push([offset, msg])
  logs[key].sort((a, b) => a[0] - b[0])
}

node.on("keep", (src, body) => keep(body))

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) msgs[key] = (logs[key] ?? []).filter(([offset]) => offset >= offsets[key])
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => {
  Object.assign(committed, offsets)
})

node.on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
