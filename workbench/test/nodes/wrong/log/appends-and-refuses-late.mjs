// Appends its first record, and refuses that send six seconds later. With the argument right, it does not append it.
// `glomers test 5a --rate 50 --time-limit 7` finds G1a.
import { serve } from "../serve.mjs"

const logs = {}
let sends = 0
const append = (key, msg) => ({ offset: (logs[key] ??= []).push(msg) - 1 })
const recordsOf = ([key, from]) => [key, (logs[key] ?? []).map((msg, offset) => [offset, msg]).slice(from)]

serve({
  send: ({ key, msg }) => {
    if (++sends > 1) return append(key, msg)
    if (!process.argv.includes("right")) append(key, msg)
    return new Promise((resolve) => setTimeout(resolve, 6000, { type: "error", code: 11, text: "gave up" }))
  },
  poll: ({ offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(recordsOf)) }),
  list_committed_offsets: () => ({ offsets: {} })
})
