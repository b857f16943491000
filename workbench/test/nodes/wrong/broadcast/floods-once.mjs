// Floods each new value to its neighbours, and never sends it again.
// `glomers test 3c --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const seen = new Set()
let neighbours

node.on("topology", (src, { topology }) => {
  neighbours = topology[node.id]
})

node.on("broadcast", (src, { message }) => {
  if (message === 1) console.error(node.id, "got 1 from", src)
  if (seen.has(message)) return
  seen.add(message)
  for (const other of neighbours) {
    if (message === 1) console.error(node.id, "sends 1 to", other)
    node.send(other, { type: "broadcast", message })
  }
})

node.on("read", () => ({ messages: [...seen] }))

node.run()
