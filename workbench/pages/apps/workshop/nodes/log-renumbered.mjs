import { Node } from "./maelstrom.mjs"

const node = new Node()

const logs = {}
const committed = {}

node.on("send", (src, { key, msg }) => {
  logs[key] ??= []
  return { offset: logs[key].push(msg) - 1 }
})

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, index) => [index, msg])
  }
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => {
  Object.assign(committed, offsets)
})

node.on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
