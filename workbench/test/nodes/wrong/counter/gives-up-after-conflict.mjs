// Tries its compare-and-set once, so a client gets the error of every conflict.
// `glomers test 4 --strict --time-limit 2` finds final-read-unacceptable.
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
  const from = await total()
  await node.call("seq-kv", { type: "cas", key: "total", from, to: from + delta, create_if_not_exists: true })
})

node.on("read", async () => ({ value: await total() }))

node.run()
