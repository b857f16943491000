// The last node turns the values that it got from other nodes into text.
// `glomers test 3b --node-count 2 --strict --time-limit 2` finds wrong-type.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const known = new Set()
const gossip = () => node.ids.forEach((id) => id !== node.id && node.send(id, { type: "all", values: [...known] }))
const kept = (value) => (node.id === node.ids.at(-1) && !known.has(+value) ? String(value) : +value)
node.on("init", () => void setInterval(gossip, 500))
node.on("all", (_, { values }) => values.forEach((value) => known.add(kept(value))))
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => void known.add(message))
node.on("read", () => ({ messages: [...known] }))
node.run()
