// Adds by compare-and-set, and trusts that a read of seq-kv is fresh.
// `glomers test 4 --time-limit 2 --seed 0` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
async function total() {
  try {
    const { value } = await node.call("seq-kv", { type: "read", key: "total" })
    return value
  } catch {
    return 0
  }
}
node.on("add", async (src, { delta }) => {
  while (true) {
    const from = await total()
    try {
      await node.call("seq-kv", { type: "cas", key: "total", from, to: from + delta, create_if_not_exists: true })
      return
    } catch {}
  }
})
node.on("read", async () => ({ value: await total() }))
node.run()
