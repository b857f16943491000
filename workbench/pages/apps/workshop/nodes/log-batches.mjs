import { Node } from "./maelstrom.mjs"

const node = new Node()

// Both nodes have a copy of all logs, and answer from it. Only the first node adds to them.
const logs = {}
const committed = {}
let waiting = []

node.on("send", (src, { key, msg }) => {
  const [keeper] = node.ids
  return node.id === keeper
    ? { offset: add(key, msg) }
    : new Promise((resolve) => waiting.push({ key, msg, answer: (offset) => resolve({ offset }) }))
})

node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, index) => [from + index, msg])
  }
  return { msgs }
})

node.on("commit_offsets", (src, { offsets }) => commit(offsets))
node.on("list_committed_offsets", () => ({ offsets: committed }))

function add(key, msg) {
  logs[key] ??= []
  return logs[key].push(msg) - 1
}

function commit(offsets) {
  for (const [key, offset] of Object.entries(offsets)) {
    committed[key] = Math.max(committed[key] ?? 0, offset)
  }
}

// The other node asks twenty times a second for all that is new, and sends along what it was given.
async function synchronize() {
  const [keeper] = node.ids
  const batch = waiting
  waiting = []
  const has = Object.fromEntries(Object.entries(logs).map(([key, log]) => [key, log.length]))
  const sends = batch.map(({ key, msg }) => [key, msg])
  const { news, offsets, ...all } = await node.call(keeper, { type: "batch", sends, has, committed })
  for (const [key, msgs] of Object.entries(news)) {
    logs[key] = [...(logs[key] ?? []), ...msgs]
  }
  commit(all.committed)
  batch.forEach(({ answer }, index) => answer(offsets[index]))
}

async function repeat() {
  if (node.id !== node.ids[0]) {
    await synchronize().catch(console.error)
  }
  setTimeout(repeat, 50)
}
repeat()

node.on("batch", (src, { sends, has, ...all }) => {
  commit(all.committed)
  const offsets = sends.map(([key, msg]) => add(key, msg))
  const news = {}
  for (const [key, log] of Object.entries(logs)) {
    if (log.length > (has[key] ?? 0)) {
      news[key] = log.slice(has[key] ?? 0)
    }
  }
  return { news, offsets, committed }
})

node.run()
