// Rightly refuses to read a key that does not exist, but fails to read every key that has a value.
// `glomers test lin-kv --nemesis "" --node-count 1 --concurrency 4 --rate 100 --time-limit 2` finds never-succeeded.
import { serve } from "../serve.mjs"
const data = new Map()
const error = (code) => ({ type: "error", code })
serve({
  read: ({ key }) => error(data.has(key) ? 11 : 20),
  write: ({ key, value }) => void data.set(key, value),
  cas: ({ from, key, to }) => (!data.has(key) ? error(20) : data.get(key) === from ? void data.set(key, to) : error(22))
})
