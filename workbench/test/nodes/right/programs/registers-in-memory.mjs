import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const store = new Map()

node.on("txn", (src, body) => {
  const result = []
  for (const [op, key, value] of body.txn) {
    switch (op) {
      case "r":
        result.push(["r", key, store.has(key) ? store.get(key) : null])
        break
      case "w":
        store.set(key, value)
        result.push(["w", key, value])
        break
    }
  }
  return { txn: result }
})

node.run()
