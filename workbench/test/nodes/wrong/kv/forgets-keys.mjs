// Forgets all its keys every second, and then denies that they exist.
// `glomers test lin-kv --node-count 1 --time-limit 3` finds wrong-refusal.
import { Node, MaelstromError } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const values = new Map()
setInterval(() => values.clear(), 1000)

function get(key) {
  if (!values.has(key)) throw new MaelstromError(20, "no such key")
  return values.get(key)
}

node.on("read", (_, { key }) => ({ value: get(key) }))
node.on("write", (_, { key, value }) => void values.set(key, value))
node.on("cas", (_, { from, key, to }) => {
  if (get(key) !== from) throw new MaelstromError(22, "another value")
  values.set(key, to)
})
node.run()
