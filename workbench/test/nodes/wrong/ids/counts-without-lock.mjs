// Raises its count in lin-kv by a read and a write without a lock, so two requests to one node get the same id.
// Its argument names the way in which each reply takes a moment.
// `glomers test 2 --node-count 5 --strict --rate 100 --time-limit 5 --search pct --seed 1 -- none` finds duplicated.
import { open } from "node:fs/promises"
import { call, me, serve } from "../serve.mjs"

const form = process.argv.at(-1)
if (form === "immediate") {
  const { log } = console
  console.log = (line) => setImmediate(() => log(line))
}
let opened
const sync = async (id) => {
  const file = await (opened ??= open("issued.txt", "a"))
  await file.write(`${id}\n`)
  await file.sync()
}

serve({
  generate: async () => {
    const { value = 0 } = await call("lin-kv", { type: "read", key: me.id })
    await call("lin-kv", { type: "write", key: me.id, value: value + 1 })
    const id = `${me.id}-${value}`
    if (form === "timer") await new Promise((done) => setTimeout(done, 0))
    if (form === "sync") await sync(id)
    return { id }
  }
})
