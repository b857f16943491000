// Orders writes correctly by Lamport clocks, but sends each write once.
// `glomers test 6b --strict --rate 100 --time-limit 2` finds unheard-writes.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const store = {}
let clock = 0

function set(key, value, time, by) {
  clock = Math.max(clock, time)
  const old = store[key]
  if (!old || time > old.time || (time === old.time && by > old.by)) store[key] = { value, time, by }
}

node.on("txn", (src, { txn }) => {
  const result = txn.map(([f, key, value]) => {
    if (f === "r") return [f, key, store[key]?.value ?? null]
    const time = clock + 1
    set(key, value, time, node.id)
    for (const id of node.ids) if (id !== node.id) node.send(id, { type: "set", key, value, time })
    return [f, key, value]
  })
  return { txn: result }
})

node.on("set", (src, { key, value, time }) => set(key, value, time, src))

node.run()
