import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

// The whole store goes to the other node twice a second.
let store = {}
let clock = 0

node.on("txn", (src, { txn }) => {
  clock++
  return {
    txn: txn.map(([f, key, value]) => {
      if (f === "w") store[key] = { value, time: clock, by: node.id }
      return [f, key, store[key]?.value ?? null]
    })
  }
})

setInterval(() => {
  for (const id of node.ids) if (id !== node.id) node.send(id, { type: "store", store, clock })
}, 500)

node.on("store", (src, body) => {
  clock = Math.max(clock, body.clock)
  for (const key in body.store) {
    const [mine, theirs] = [store[key], body.store[key]]
    if (!mine || theirs.time > mine.time || (theirs.time === mine.time && theirs.by > mine.by)) store[key] = theirs
  }
})

node.run()
