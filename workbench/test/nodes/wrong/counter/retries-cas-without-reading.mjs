#!/usr/bin/env node
// A counter whose loop repeats a refused cas without reading the total again, so it never ends.
// `glomers test 4 --time-limit 2` finds endless-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const total = async () => (await node.call("seq-kv", { type: "read", key: "total" }).catch(() => ({}))).value ?? 0
node.on("read", async () => ({ value: await total() }))
node.on("add", async (_, { delta }) => {
  const from = await total()
  const cas = { type: "cas", from, to: from + delta, create_if_not_exists: true, key: "total" }
  const swap = () => node.call("seq-kv", cas).catch(swap)
  await swap()
})
node.run()
