// A smaller library than the template of `glomers init`: calls have no timeout, and an error is a reply like any other.
import { createInterface } from "node:readline"

export const me = { id: "", ids: [], others: [] }
const waiting = new Map()
let next = 0
export const send = (dest, body) => console.log(JSON.stringify({ src: me.id, dest, body }))
export const call = (dest, body) =>
  new Promise((done) => {
    waiting.set(++next, done)
    send(dest, { ...body, msg_id: next })
  })
/** A handler returns the fields of its reply; one that never settles never answers. */
export const serve = (handlers) =>
  createInterface({ input: process.stdin }).on("line", async (line) => {
    const { src, body } = JSON.parse(line)
    if (body.in_reply_to !== undefined) {
      return waiting.get(body.in_reply_to)?.(body)
    }
    if (body.type === "init") {
      Object.assign(me, {
        id: body.node_id,
        ids: body.node_ids,
        others: body.node_ids.filter((n) => n !== body.node_id)
      })
    }
    const fields = await handlers[body.type]?.(body, src)
    if (body.msg_id !== undefined) {
      send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields })
    }
  })
