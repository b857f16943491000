// The first node never learns the values that other nodes received.
// `glomers test 3b --node-count 2 --strict --time-limit 2` finds final-reads-disagree.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const known = new Set()
node.on("share", (_, { value }) => void (node.id !== node.ids[0] && known.add(value)))
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => {
  known.add(message)
  node.ids.forEach((id) => id !== node.id && node.call(id, { type: "share", value: message }).catch(() => {}))
})
node.on("read", () => ({ messages: [...known] }))
node.run()
