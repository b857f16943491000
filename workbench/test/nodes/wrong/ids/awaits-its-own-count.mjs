// Awaits its own memory between reading and writing its counter, so two requests in one chunk of stdin get the same id.
// `glomers test 2 --node-count 1 --concurrency 4 --time-limit 1` finds duplicated.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
let count = 0
const read = async () => count

node.on("generate", async () => {
  const own = await read()
  count = own + 1
  return { id: `${node.id}-${own}` }
})

node.run()
