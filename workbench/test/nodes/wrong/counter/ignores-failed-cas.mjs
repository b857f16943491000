// Acknowledges an addition although its compare-and-set has failed.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

async function total() {
  try {
    return (await node.call("lin-kv", { type: "read", key: "total" })).value
  } catch {
    return 0
  }
}

node.on("add", async (src, { delta }) => {
  const from = await total()
  const cas = { type: "cas", key: "total", from, to: from + delta, create_if_not_exists: true }
  await node.call("lin-kv", cas).catch(() => {})
})

node.on("read", async () => ({ value: await total() }))

node.run()
