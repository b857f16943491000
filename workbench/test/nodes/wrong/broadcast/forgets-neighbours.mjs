// Resends until it gets a reply, but after a restart it accepts values before it knows its neighbours.
// `glomers test 3c --strict --seed 4 --time-limit 20 --interventions "6.67 crash n1"` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const seen = new Set()
let neighbours = []
node.on("topology", (src, { topology }) => {
  neighbours = topology[node.id]
})
node.on("broadcast", (src, { message }) => learn(message))
node.on("tell", (src, { value }) => learn(value, src))
node.on("read", () => ({ messages: [...seen] }))
async function tell(to, value) {
  while (true) {
    try {
      await node.call(to, { type: "tell", value })
      return
    } catch (e) {}
  }
}
function learn(value, from) {
  if (seen.has(value)) return
  seen.add(value)
  for (const to of neighbours) if (to !== from) tell(to, value)
}
node.run()
