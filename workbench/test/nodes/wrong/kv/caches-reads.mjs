// Passes requests on to lin-kv, but answers reads of a key from memory for 100 ms after it has seen that key.
// `glomers test lin-kv --concurrency 12 --rate 100 --time-limit 5` finds nonlinearizable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const cache = {}
const keep = (key, value) => void (cache[key] = { value, until: Date.now() + 100 })
node.on("read", async (_, { key }) => {
  if (!(cache[key]?.until > Date.now())) keep(key, (await node.call("lin-kv", { type: "read", key })).value)
  return { value: cache[key].value }
})
node.on("write", (_, body) => node.call("lin-kv", body).then(() => keep(body.key, body.value)))
node.on("cas", (_, body) => node.call("lin-kv", body).then(() => keep(body.key, body.to)))
node.run()
