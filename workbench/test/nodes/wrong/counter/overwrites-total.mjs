// Reads the total and writes a new total, without compare-and-set.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
async function total() {
  await node.call("seq-kv", { type: "write", key: "sync", value: Math.random() })
  try {
    const { value } = await node.call("seq-kv", { type: "read", key: "total" })
    return value
  } catch {
    return 0
  }
}
node.on("add", async (src, { delta }) => {
  const value = (await total()) + delta
  await node.call("seq-kv", { type: "write", key: "total", value })
})
node.on("read", async () => ({ value: await total() }))
node.run()
