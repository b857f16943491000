// Changes each key by a compare-and-set of its own in lin-kv, so a transaction is not atomic.
// `glomers test append --time-limit 2` finds G1c.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const otherwise = (code, value) => (error) => (error.code === code ? value : Promise.reject(error))
const read = (key) => node.call("lin-kv", { type: "read", key }).then(({ value }) => value, otherwise(20, null))
const append = async (key, value) => {
  const from = await read(key)
  const cas = { type: "cas", key, from, to: [...(from ?? []), value], create_if_not_exists: true }
  return (await node.call("lin-kv", cas).catch(otherwise(22, false))) ? value : append(key, value)
}
node.on("txn", async (_, { txn }) => {
  const result = []
  for (const [f, key, value] of txn)
    result.push([f, key, await (f === "r" ? read(`k${key}`) : append(`k${key}`, value))])
  return { txn: result }
})
node.run()
