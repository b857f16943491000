// Passes each value once to the next node of a ring, which it computes from the number in its own name.
// `glomers test 3c --time-limit 2 --seed 2` finds lost.
import { me, send, serve } from "../serve.mjs"
const values = new Set()
serve({
  broadcast: ({ message }) => {
    if (!values.has(message)) {
      values.add(message)
      send(me.ids[(Number(me.id.slice(1)) + 1) % me.ids.length], { type: "broadcast", message })
    }
  },
  read: () => ({ messages: [...values] })
})
