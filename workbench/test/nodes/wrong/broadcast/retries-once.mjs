// Repeats an unanswered message once, and then assumes that it has arrived.
// `glomers test 3c --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  seen.add(message)
  for (const other of node.ids) {
    if (other !== node.id) tell(other, message)
  }
})

async function tell(other, message) {
  try {
    await node.call(other, { type: "gossip", message })
  } catch {
    // once more, then it must have arrived
    node.send(other, { type: "gossip", message })
  }
}

node.on("gossip", (src, { message }) => {
  seen.add(message)
})

node.on("read", () => ({ messages: [...seen] }))

node.run()
