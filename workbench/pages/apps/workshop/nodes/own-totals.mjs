import { Node } from "./maelstrom.mjs"

const node = new Node()

// What each node has added. Only the node itself changes its total.
const totals = {}

node.on("add", (src, { delta }) => {
  totals[node.id] = (totals[node.id] ?? 0) + delta
})

node.on("read", () => ({ value: Object.values(totals).reduce((sum, each) => sum + each, 0) }))

setInterval(() => {
  for (const to of node.ids) {
    node.send(to, { type: "totals", totals })
  }
}, 500)

node.on("totals", (src, body) => {
  for (const [name, total] of Object.entries(body.totals)) {
    totals[name] = Math.max(totals[name] ?? 0, total)
  }
})

node.run()
