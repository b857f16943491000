// Refuses every write, so it rightly finds no key for any read or cas.
// `glomers test lin-kv --nemesis "" --node-count 1 --concurrency 4 --rate 100 --time-limit 2` finds never-succeeded.
import { serve } from "../serve.mjs"
const data = new Map()
const error = (code) => ({ type: "error", code })
serve({
  read: ({ key }) => (data.has(key) ? { value: data.get(key) } : error(20)),
  write: () => error(11),
  cas: ({ from, key, to }) => (!data.has(key) ? error(20) : data.get(key) === from ? void data.set(key, to) : error(22))
})
