#!/usr/bin/env node
// A right counter that polls without a pause: for a lock in the `store` or at a `peer`, or for the `total`.
import { call, serve } from "../../wrong/serve.mjs"

const way = process.argv.at(-1)
let [total, isHeld] = [0, false]
const stored = async () => (await call("lin-kv", { type: "read", key: "total" })).value ?? 0
const swap = (from, to) =>
  call(way === "peer" ? "n0" : "lin-kv", { type: "cas", key: "lock", from, to, create_if_not_exists: true })
const lock = async () => (await swap(false, true)).type === "error" && lock()
const follow = async () => void ((total = await stored()), follow())

serve({
  init: () => void (way === "total" && follow()),
  cas: ({ from, to }) => (isHeld === from ? void (isHeld = to) : { type: "error", code: 22 }),
  add: async ({ delta }) => {
    await lock()
    await new Promise((done) => setTimeout(done, 20))
    await call("lin-kv", { type: "write", key: "total", value: (await stored()) + delta })
    await swap(true, false)
  },
  read: async () => ({ value: way === "total" ? total : await stored() })
})
