// Sends each write of a transaction in a message of its own, so a request can reach a peer between two of them.
// `glomers test 6c --nemesis "" --time-limit 5` finds G1b.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const registers = {}

const apply = (txn) =>
  txn.map(([f, key, value]) => [f, key, f === "r" ? (registers[key] ?? null) : (registers[key] = value)])

node.on("txn", (src, { txn }) => {
  for (const write of txn.filter(([f]) => f === "w")) {
    node.ids.filter((peer) => peer !== node.id).forEach((peer) => node.send(peer, { type: "copy", txn: [write] }))
  }
  return { txn: apply(txn) }
})
node.on("copy", (src, { txn }) => void apply(txn))

node.run()
