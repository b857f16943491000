// Delivers every value, but sends it twice, and so misses the limit of 3e.
// `glomers test 3e --time-limit 1.5 --recovery 2` finds too-many-messages.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const seen = new Set()
node.on("topology", () => ({}))
node.on("broadcast", (src, { message }) => {
  seen.add(message)
  for (const to of node.ids) {
    if (to !== node.id) {
      for (const _ of [1, 2]) {
        node.send(to, { type: "tell", value: message })
      }
    }
  }
})
node.on("tell", (src, { value }) => {
  seen.add(value)
})
node.on("read", () => ({ messages: [...seen] }))
node.run()
