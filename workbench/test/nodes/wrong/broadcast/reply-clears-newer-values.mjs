#!/usr/bin/env node
// When a peer confirms the values that it was sent, the node also forgets the values that have arrived meanwhile.
// `glomers test 3b --node-count 2 --latency 100 --rate 50 --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const known = new Set()
/** Values that other nodes have not confirmed yet, by node. */
const pending = new Map()

const add = (sender, values) => {
  for (const value of values.filter((each) => !known.has(each))) {
    known.add(value)
    for (const [peer, unconfirmed] of pending) {
      if (peer !== sender) {
        unconfirmed.push(value)
      }
    }
  }
}

const share = async (peer) => {
  const values = [...pending.get(peer)]
  if (values.length > 0) {
    await node.call(peer, { type: "share", values }).then(
      () => pending.get(peer).splice(0),
      () => {}
    )
  }
  setTimeout(share, 200, peer)
}

node.on("init", () => {
  for (const peer of node.ids.filter((id) => id !== node.id)) {
    pending.set(peer, [])
    setTimeout(share, 200, peer)
  }
})
node.on("topology", () => ({}))
node.on("broadcast", (src, { message }) => add(src, [message]))
node.on("share", (src, { values }) => add(src, values))
node.on("read", () => ({ messages: [...known] }))
node.run()
