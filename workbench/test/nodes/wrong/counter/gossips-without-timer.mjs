// Gossips its sums only when a request comes, and at most every 100 ms.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { me, send, serve } from "../serve.mjs"

const sums = {}
let last = 0
serve({
  add: ({ delta }) => {
    sums[me.id] = (sums[me.id] ?? 0) + delta
    if (Date.now() - last < 100) return
    last = Date.now()
    for (const peer of me.others) send(peer, { type: "sums", sums })
  },
  sums: (body) => Object.entries(body.sums).forEach(([id, sum]) => (sums[id] = Math.max(sums[id] ?? 0, sum))),
  read: () => ({ value: Object.values(sums).reduce((a, b) => a + b, 0) })
})
