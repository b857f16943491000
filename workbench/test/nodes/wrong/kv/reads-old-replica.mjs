#!/usr/bin/env node
// A key-value store whose nodes write at the first one, and read their own copies, which are a little old.
// `glomers test lin-kv --time-limit 2` finds nonlinearizable.
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const values = new Map()
const change = async (key, next) => {
  const value = next(values.get(key))
  values.set(key, value)
  for (const peer of node.ids.slice(1)) {
    setTimeout(() => node.send(peer, { type: "copy", key, value }), 300)
  }
}
const atFirst = (type) =>
  node.on(type, async (_, body) => {
    if (node.id !== node.ids[0]) {
      const { type: _type, msg_id: _id, ...rest } = body
      await node.call(node.ids[0], { type, ...rest })
      return {}
    }
    await change(body.key, (value) => {
      if (type === "cas" && value !== body.from) {
        throw new MaelstromError(value === undefined ? 20 : 22, "not the value of this key")
      }
      return type === "cas" ? body.to : body.value
    })
    return {}
  })
atFirst("write")
atFirst("cas")
node.on("copy", (_, { key, value }) => void values.set(key, value))
node.on("read", (_, { key }) => {
  if (!values.has(key)) {
    throw new MaelstromError(20, "no such key")
  }
  return { value: values.get(key) }
})
node.run()
