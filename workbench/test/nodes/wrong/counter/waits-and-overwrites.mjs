// Waits until all peers have an addition, and then overwrites the sum that it read before.
// `glomers test 4` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

let sum = 0

async function copy(peer, delta) {
  for (;;) {
    try {
      return await node.call(peer, { type: "copy", delta })
    } catch {}
  }
}

node.on("add", async (src, { delta }) => {
  const before = sum
  await Promise.all(node.ids.filter((id) => id !== node.id).map((peer) => copy(peer, delta)))
  sum = before + delta
})

node.on("copy", (src, { delta }) => {
  sum += delta
})

node.on("read", () => ({ value: sum }))

node.run()
