#!/usr/bin/env node
// Each node acknowledges a number and passes on the next two, so there are more and more of them.
// `glomers test 3b --node-count 2 --time-limit 2` finds endless-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
let lastId = 0
const pass = (number) =>
  node.send(
    node.ids.find((id) => id !== node.id),
    { type: "pass", number, msg_id: ++lastId }
  )
const double = (_, { number = 0 }) => void setTimeout(() => [1, 2].forEach((step) => pass(2 * number + step)), 1)
node.on("topology", () => ({}))
node.on("broadcast", double)
node.on("pass", double)
node.on("read", () => ({}))
node.run()
