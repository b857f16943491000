// Resends a value only if its last attempt is at most one pause old. A real pause is longer, so it never resends.
// `glomers test 3b --node-count 2 --interventions "0 cut n0 n1" --time-limit 2` finds lost.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const pause = 200
const values = new Set()
/** The values that peers have not acknowledged, each with the time of its last attempt. */
const open = new Set()

function round() {
  const now = process.hrtime.bigint()
  for (const parcel of open) {
    if (parcel.sentAt === undefined || now - parcel.sentAt <= pause * 1e6) {
      parcel.sentAt = now
      node.call(parcel.peer, { type: "tell", message: parcel.message }).then(
        () => open.delete(parcel),
        () => {}
      )
    }
  }
  setTimeout(round, pause)
}

node.on("topology", () => round())
node.on("broadcast", (src, { message }) => {
  values.add(message)
  node.ids.filter((peer) => peer !== node.id).forEach((peer) => open.add({ peer, message }))
})
node.on("tell", (src, { message }) => void values.add(message))
node.on("read", () => ({ messages: [...values] }))

node.run()
