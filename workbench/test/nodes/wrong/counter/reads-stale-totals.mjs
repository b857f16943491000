// Keeps its total under its own key of seq-kv, and trusts that reads of the other keys are fresh.
// `glomers test 4 --time-limit 2 --seed 1` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

let own = 0

async function totalOf(id) {
  try {
    const { value } = await node.call("seq-kv", { type: "read", key: id })
    return value
  } catch {
    return 0
  }
}

node.on("add", async (src, { delta }) => {
  own += delta
  await node.call("seq-kv", { type: "write", key: node.id, value: own })
})

node.on("read", async () => {
  let value = own
  for (const id of node.ids) {
    if (id !== node.id) value += await totalOf(id)
  }
  return { value }
})

node.run()
