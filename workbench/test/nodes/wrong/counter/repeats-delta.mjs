// Repeats an addition until it is acknowledged, so a peer can count it twice.
// `glomers test 4 --loss 0.2 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

let total = 0

node.on("add", (src, { delta }) => {
  total += delta
  for (const id of node.ids) {
    if (id !== node.id) tell(id, delta)
  }
})

async function tell(id, delta) {
  try {
    await node.call(id, { type: "plus", delta })
  } catch {
    tell(id, delta)
  }
}

node.on("plus", (src, { delta }) => {
  total += delta
})

node.on("read", () => ({ value: total }))

node.run()
