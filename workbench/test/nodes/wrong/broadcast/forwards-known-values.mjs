#!/usr/bin/env node
// Passes every value on to all other nodes, even if it is not new, so values circulate for ever.
// With the argument init-twice, it also answers init twice.
// `glomers test 3b --time-limit 2` finds endless-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()
node.on("init", (src, { msg_id }) => {
  if (process.argv.includes("init-twice")) {
    node.send(src, { type: "init_ok", in_reply_to: msg_id })
  }
})
node.on("topology", () => ({}))
node.on("broadcast", (src, { message }) => {
  seen.add(message)
  for (const other of node.ids) {
    if (other !== node.id) {
      node.send(other, { type: "broadcast", message })
    }
  }
})
node.on("read", () => ({ messages: [...seen] }))
node.run()
