// Polls seq-kv, but keeps the answer only if it has something to add itself.
// `glomers test 4 --time-limit 2` finds final-read-unacceptable.
import { call, me, serve } from "../serve.mjs"

let [known, pending] = [0, 0]
const flush = async () => {
  // The write makes the read fresh.
  await call("seq-kv", { type: "write", key: me.id, value: Math.random() })
  const [from, delta] = [(await call("seq-kv", { type: "read", key: "sum" })).value ?? 0, pending]
  const cas = { type: "cas", key: "sum", from, to: from + delta, create_if_not_exists: true }
  if (delta > 0 && (await call("seq-kv", cas)).type === "cas_ok") {
    pending -= delta
    known = from + delta
  }
  setTimeout(flush, 200)
}
serve({
  init: () => void flush(),
  add: ({ delta }) => void (pending += delta),
  read: () => ({ value: known + pending })
})
