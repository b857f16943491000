import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const logs = new Map()
const committed = {}

node.on("send", (src, { key, msg }) => {
  if (!logs.has(key)) logs.set(key, [])
  logs.get(key).push(msg)
  return { offset: logs.get(key).length - 1 }
})

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) {
    msgs[key] = []
    const log = logs.get(key) ?? []
    for (let i = offsets[key]; i < log.length && msgs[key].length < 10; i++) msgs[key].push([i, log[i]])
  }
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => {
  for (const key in offsets) committed[key] = Math.max(offsets[key], committed[key] ?? 0)
})

node.on("list_committed_offsets", (src, { keys }) => {
  const offsets = {}
  for (const key of keys) if (key in committed) offsets[key] = committed[key]
  return { offsets }
})

node.run()
