#!/usr/bin/env node
// Each node keeps its sum under its own key. Its peers "back it up" there too, with a value that may be old by then.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { call, me, send, serve } from "../serve.mjs"
const read = async (key) => (await call("seq-kv", { type: "read", key })).value ?? 0
const write = (key, value) => call("seq-kv", { type: "write", key, value })
serve({
  init: () =>
    void setInterval(async () => {
      const value = await read(me.id)
      for (const peer of me.others) {
        send(peer, { type: "backup", value })
      }
    }, 100),
  backup: ({ value }, src) => write(src, value),
  add: async ({ delta }) => void (await write(me.id, (await read(me.id)) + delta)),
  read: async () => {
    let value = 0
    for (const key of me.ids) {
      value += await read(key)
    }
    return { value }
  }
})
