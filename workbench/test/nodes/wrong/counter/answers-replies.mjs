// Counts correctly in lin-kv, but after it has used a reply, it also refuses that reply as an unknown request.
// `glomers test 4 --strict --rate 10 --time-limit 2` finds unmatched-reply.
import { createInterface } from "node:readline"

let [me, lastId] = ["", 0]
const waiting = new Map()
const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body: { msg_id: ++lastId, ...body } }))
const call = (body) => new Promise((done) => (send("lin-kv", { key: "sum", ...body }), waiting.set(lastId, done)))
const total = async () => (await call({ type: "read" })).value ?? 0
const add = async (delta) => {
  const from = await total()
  const { type } = await call({ type: "cas", from, to: from + delta, create_if_not_exists: true })
  return type === "cas_ok" ? {} : add(delta)
}
const handlers = { init: () => ({}), add: ({ delta }) => add(delta), read: async () => ({ value: await total() }) }

createInterface({ input: process.stdin }).on("line", async (line) => {
  const { src, dest, body } = JSON.parse(line)
  me = dest
  waiting.get(body.in_reply_to)?.(body)
  const fields = (await handlers[body.type]?.(body)) ?? { type: "error", code: 10 }
  send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields })
})
