#!/usr/bin/env node
// Repeats a value to its peer until the peer acknowledges it, and does not wait in between.
// `glomers test 3b --node-count 2 --interventions "0 cut n0 n1" --time-limit 2` finds endless-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const acknowledged = new Set()
const share = (value) => {
  if (acknowledged.has(value)) return
  node.send(
    node.ids.find((id) => id !== node.id),
    { type: "share", value }
  )
  setImmediate(share, value)
}
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => share(message))
node.on("share", (src, { value }) => node.send(src, { type: "share_ok", value }))
node.on("share_ok", (_, { value }) => void acknowledged.add(value))
node.on("read", () => ({ messages: [] }))
node.run()
