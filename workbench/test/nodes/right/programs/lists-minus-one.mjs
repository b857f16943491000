// Lists -1 for a log without a commit. A poll from that offset would return the newest record, but no client sends one.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const [logs, committed] = [{}, {}]
const mapped = (keys, value) => Object.fromEntries(keys.map((key) => [key, value(key)]))
const records = (key, from) =>
  (logs[key] ?? [])
    .slice(from)
    .slice(0, 10)
    .map((msg, at) => [from + at, msg])
node.on("send", (_, { key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }))
node.on("poll", (_, { offsets }) => ({ msgs: mapped(Object.keys(offsets), (key) => records(key, offsets[key])) }))
node.on("commit_offsets", (_, { offsets }) => void Object.assign(committed, offsets))
node.on("list_committed_offsets", (_, { keys }) => ({ offsets: mapped(keys, (key) => committed[key] ?? -1) }))
node.run()
