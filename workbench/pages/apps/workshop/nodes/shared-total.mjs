import { Node } from "./maelstrom.mjs"

const node = new Node()

// All nodes can use this store. It keeps one total.
async function total() {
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
