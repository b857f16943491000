// Writes before each read to refresh its view of seq-kv, but always the same value, which changes nothing.
// `glomers test 4 --kv stale --rate 20 --time-limit 1` finds final-read-unacceptable.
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
    try {
      const from = await total()
      await node.call("seq-kv", { type: "cas", key: "total", from, to: from + delta, create_if_not_exists: true })
      return {}
    } catch {}
  }
})

node.on("read", async () => {
  await node.call("seq-kv", { type: "write", key: "sync", value: 1 })
  return { value: await total() }
})

node.run()
