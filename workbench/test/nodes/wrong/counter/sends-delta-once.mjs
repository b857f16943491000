// Sends each addition to the other nodes once.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

let total = 0

node.on("add", (src, { delta }) => {
  total += delta
  for (const id of node.ids) {
    if (id !== node.id) node.send(id, { type: "plus", delta })
  }
})

node.on("plus", (src, { delta }) => {
  total += delta
})

node.on("read", () => ({ value: total }))

node.run()
