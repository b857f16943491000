// n0 assigns every offset, but n1 appends a forwarded record itself, and again when n0's copy arrives.
// `glomers test 5b --rate 100 --time-limit 1` finds duplicate.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const logs = {}
const marks = {}
const add = (key, msg) => (logs[key] ??= []).push(msg) - 1
const atLeader = (type, f) => node.on(type, (_, body) => (node.id === "n0" ? f(body) : node.call("n0", body)))
node.on("send", async (_, { key, msg }) => {
  if (node.id === "n0") {
    node.send("n1", { type: "copy", key, msg })
    return { offset: add(key, msg) }
  }
  const { offset } = await node.call("n0", { type: "send", key, msg })
  add(key, msg)
  return { offset }
})
node.on("copy", (_, { key, msg }) => void add(key, msg))
node.on("poll", (_, { offsets }) => ({
  msgs: Object.fromEntries(Object.entries(offsets).map(([k, n]) => [k, (logs[k] ?? []).map((m, i) => [i, m]).slice(n)]))
}))
atLeader("commit_offsets", ({ offsets }) => {
  for (const k in offsets) marks[k] = Math.max(marks[k] ?? 0, offsets[k])
})
atLeader("list_committed_offsets", () => ({ offsets: marks }))
node.run()
