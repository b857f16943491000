// Writes before each read and each addition to refresh its view of seq-kv, but always the same value.
// `glomers test 4 --kv stale --rate 20 --time-limit 1` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
async function total() {
  await node.call("seq-kv", { type: "write", key: "sync", value: 1 })
  try {
    const { value } = await node.call("seq-kv", { type: "read", key: "total" })
    return value
  } catch {
    return 0
  }
}
node.on("add", async (src, { delta }) => {
  while (true) {
    const old = await total()
    try {
      await node.call("seq-kv", { type: "cas", key: "total", from: old, to: old + delta, create_if_not_exists: true })
      return {}
    } catch {}
  }
})
node.on("read", async () => ({ value: await total() }))
node.run()
