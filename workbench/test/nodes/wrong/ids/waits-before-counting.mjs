// Waits between reading and writing its counter, so concurrent clients get the same id.
// `glomers test 2 --node-count 1 --concurrency 4 --rate 200 --time-limit 1` finds duplicated.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
let next = 0
node.on("generate", async () => {
  const mine = next
  await new Promise((r) => setTimeout(r, 5))
  next = mine + 1
  return { id: `${node.id}-${mine}` }
})
node.run()
