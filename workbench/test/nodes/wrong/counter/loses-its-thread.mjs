// Shares its total for half a second, and then logs what Python logs when an exception kills a thread.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { me, send, serve } from "../serve.mjs"

const traceback = `Exception in thread Thread-1 (share):
Traceback (most recent call last):
  File "/app/node.py", line 14, in share
    time.sleep(pauses[turn])
IndexError: list index out of range`

const totals = {}
const timer = setInterval(() => me.others.forEach((node) => send(node, { type: "total", total: totals[me.id] })), 200)
setTimeout(() => (clearInterval(timer), console.error(traceback)), 500)

serve({
  add: ({ delta }) => void (totals[me.id] = (totals[me.id] ?? 0) + delta),
  total: ({ total = 0 }, src) => void (totals[src] = total),
  read: () => ({ value: Object.values(totals).reduce((sum, total) => sum + total, 0) })
})
