// Lets a lower committed offset replace a higher one.
// `glomers test 5b --strict --latency 300 --time-limit 4 --operations '[{"time":0,"client":0,"f":"send","value":[["send","0",1]]},{"time":0,"client":0,"f":"assign","value":["0"]},{"time":0,"client":1,"f":"assign","value":["0"]},{"time":2e9,"client":0,"f":"send","value":[["send","0",2]]},{"time":2e9,"client":0,"f":"poll","value":[["poll"]]},{"time":1.7e9,"client":1,"f":"poll","value":[["poll"]]},{"time":3.5e9,"client":0,"f":"assign","value":["0"]}]'` finds lost-commit.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const logs = {}
const committed = {}

function on(type, f) {
  node.on(type, (src, body) => (node.id === "n0" ? f(body) : node.call("n0", body)))
}

on("send", ({ key, msg }) => {
  logs[key] ??= []
  return { offset: logs[key].push(msg) - 1 }
})

on("poll", ({ offsets }) => {
  const msgs = {}
  for (const [key, from] of Object.entries(offsets)) {
    msgs[key] = (logs[key] ?? []).slice(from).map((msg, index) => [from + index, msg])
  }
  return { msgs }
})

on("commit_offsets", ({ offsets }) => {
  Object.assign(committed, offsets)
})

on("list_committed_offsets", () => ({ offsets: committed }))

node.run()
