// A transaction with a read never releases the lock.
// `glomers test 6a --time-limit 2` finds unavailable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const state = {}
let lock = Promise.resolve()
node.on("txn", async (_, { txn }) => {
  const before = lock
  let release
  lock = new Promise((resolve) => (release = resolve))
  await before
  const result = txn.map(([f, k, v]) => [f, k, f === "w" ? (state[k] = v) : (state[k] ?? null)])
  if (txn.every(([f]) => f === "w")) {
    release()
  }
  return { txn: result }
})
node.run()
