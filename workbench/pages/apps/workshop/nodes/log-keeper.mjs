import { Node } from "./maelstrom.mjs"

const node = new Node()

const logs = {}
const committed = {}

/** The first node keeps all logs. The others pass requests on to it. */
function on(type, handler) {
  node.on(type, (src, body) => {
    const [keeper] = node.ids
    return node.id === keeper ? handler(src, body) : node.call(keeper, body)
  })
}

on("send", (src, { key, msg }) => {
  logs[key] ??= []
  return { offset: logs[key].push(msg) - 1 }
})

on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, index) => [from + index, msg])
  }
  return { msgs }
})

on("commit_offsets", (src, { offsets }) => {
  // A client that is behind others changes nothing.
  for (const [key, offset] of Object.entries(offsets)) {
    committed[key] = Math.max(committed[key] ?? 0, offset)
  }
})

on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
