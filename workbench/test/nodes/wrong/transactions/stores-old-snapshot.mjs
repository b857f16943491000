// A single node that waits within a transaction, and then stores its old snapshot.
// `glomers test 6a --strict --time-limit 2` finds lost-write.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
let state = {}
node.on("txn", async (_, { txn }) => {
  const next = { ...state }
  const result = txn.map(([f, k, v]) => [f, k, f === "w" ? (next[k] = v) : (next[k] ?? null)])
  await new Promise((resolve) => setTimeout(resolve, 5))
  state = next
  return { txn: result }
})
node.run()
