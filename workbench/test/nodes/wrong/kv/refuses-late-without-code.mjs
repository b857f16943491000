// A correct store for one node, except that it answers its first write six seconds late, with an error without a code.
// `glomers test lin-kv --node-count 1 --time-limit 10 --strict` finds malformed-reply.
import { serve } from "../serve.mjs"

const values = new Map()
let writes = 0
const refusal = (code) => ({ type: "error", code })

serve({
  read: ({ key }) => (values.has(key) ? { value: values.get(key) } : refusal(20)),
  write: ({ key, value }) =>
    ++writes === 1
      ? new Promise((resolve) => setTimeout(resolve, 6000, { type: "error", text: "gave up" }))
      : void values.set(key, value),
  cas: ({ from, key, to }) => (values.get(key) === from ? void values.set(key, to) : refusal(values.has(key) ? 22 : 20))
})
