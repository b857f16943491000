#!/usr/bin/env node
// A counter whose nodes each have a key in a store, by default lin-kv. A write that is not answered within 500 ms is
// sent again, so an old one can arrive after a newer one and take it back.
// `glomers test 4 --nemesis "" --rate 20 --time-limit 3 --network ideal --interventions "delay n1 seq-kv 11 4000" --seed 1 -- seq-kv` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const store = process.argv[2] ?? "lin-kv"
const call = (dest, body) => node.call(dest, body, 500).catch(({ code }) => (code === 0 ? call(dest, body) : {}))
const own = async () => (await call(store, { type: "read", key: node.id })).value ?? 0
node.on("add", async (_, { delta }) => {
  await call(store, { type: "write", key: node.id, value: (await own()) + delta })
})
node.on("own", async () => ({ value: await own() }))
node.on("read", async () => {
  const totalOf = async (id) => (id === node.id ? own() : (await call(id, { type: "own" })).value)
  return { value: (await Promise.all(node.ids.map(totalOf))).reduce((a, b) => a + b, 0) }
})
node.run()
