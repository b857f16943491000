/** The plainest node in JavaScript that answers each `read` with one read of `lin-kv`: a timeout, and no checks. */
import { createInterface } from "node:readline"

const waiting = new Map()
let lastId = 0

const send = (dest, body) => process.stdout.write(`${JSON.stringify({ src: "n0", dest, body })}\n`)

const readStore = () =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(reject, 4_000)
    waiting.set(++lastId, ({ in_reply_to, value }) => {
      clearTimeout(timer)
      waiting.delete(in_reply_to)
      resolve(value)
    })
    send("lin-kv", { type: "read", key: "key", msg_id: lastId })
  })

createInterface({ input: process.stdin }).on("line", async (line) => {
  const { body, src } = JSON.parse(line)
  if (body.in_reply_to === undefined) {
    const value = body.type === "read" ? await readStore() : undefined
    send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, value })
  } else {
    waiting.get(body.in_reply_to)(body)
  }
})
