#!/usr/bin/env node
// Tells all other nodes each new value once, and never sends it again. It refuses the requests of other workloads.
// `glomers test 3c --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()
const learn = (src, { message }) => {
  if (seen.has(message)) {
    return
  }
  seen.add(message)
  for (const other of node.ids) {
    if (other !== node.id) {
      node.send(other, { type: "tell", message })
    }
  }
}
node.on("topology", () => ({}))
node.on("tell", learn)
node.on("broadcast", (src, body) => (learn(src, body), {}))
node.on("read", () => ({ messages: [...seen] }))
node.run()
