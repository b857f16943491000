// Discards the list that `concat` returns, so no node ever holds a value of another node.
// `glomers test 3b --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const values = []
setInterval(() => node.ids?.forEach((to) => to !== node.id && node.send(to, { type: "all", values })), 600)
node.on("all", (_, body) => void values.concat(body.values))
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => void values.push(message))
node.on("read", () => ({ messages: values }))
node.run()
