// The first node has the logs, and commits the records of a poll before the client does.
// `glomers test 5b --strict --latency 100 --time-limit 2 --operations '[{"time":0,"client":0,"f":"send","value":[["send","0",1]]},{"time":0,"client":0,"f":"send","value":[["send","0",2]]},{"time":0,"client":1,"f":"assign","value":["0"]},{"time":1e9,"client":1,"f":"poll","value":[["poll"]]},{"time":1.15e9,"client":0,"f":"assign","value":["0"]}]'` finds phantom-commit.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const logs = {}
const committed = {}
const handlers = {
  send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: ({ offsets }) => {
    const keys = Object.keys(offsets).filter((key) => key in logs)
    keys.forEach((key) => (committed[key] = logs[key].length - 1))
    const records = (key) => logs[key].map((msg, offset) => [offset, msg]).slice(offsets[key])
    return { msgs: Object.fromEntries(keys.map((key) => [key, records(key)])) }
  },
  commit_offsets: () => ({}),
  list_committed_offsets: () => ({ offsets: committed })
}
for (const [type, handle] of Object.entries(handlers)) {
  node.on(type, (_, body) => (node.id === node.ids[0] ? handle(body) : node.call(node.ids[0], body)))
}
node.run()
