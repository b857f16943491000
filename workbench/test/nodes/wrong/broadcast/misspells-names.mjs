// Calls `push` on a set, and misspells a variable.
// `glomers test 3a --time-limit 2` finds never-succeeded.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  seen.push(message)
})

node.on("read", () => ({ messages: [...sen] }))

node.run()
