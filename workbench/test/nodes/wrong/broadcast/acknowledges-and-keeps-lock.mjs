// Acknowledges a value that arrives a second time, but keeps its lock, so it answers no later request.
// `glomers test 3b --strict --time-limit 2` finds unanswered-final-read.
import { createInterface } from "node:readline"
let id,
  peers = [],
  next = 0,
  locked = false
const values = new Set(),
  waiting = [],
  calls = new Map()
const lock = () => (locked ? new Promise((r) => waiting.push(r)) : ((locked = true), undefined))
const unlock = () => (waiting.length ? waiting.shift()() : (locked = false))
const send = (dest, body) => console.log(JSON.stringify({ src: id, dest, body }))
const tell = (dest, message) => {
  const msg_id = ++next
  const again = setInterval(() => send(dest, { type: "broadcast", message, msg_id }), 1000)
  calls.set(msg_id, () => clearInterval(again))
  send(dest, { type: "broadcast", message, msg_id })
}
createInterface({ input: process.stdin }).on("line", async (line) => {
  const { src, body } = JSON.parse(line)
  const reply = (rest) => send(src, { ...rest, in_reply_to: body.msg_id })
  if (body.in_reply_to) {
    return calls.get(body.in_reply_to)?.()
  }
  if (body.type === "init") {
    id = body.node_id
    return reply({ type: "init_ok" })
  }
  if (body.type === "topology") {
    peers = body.topology[id]
    return reply({ type: "topology_ok" })
  }
  await lock()
  if (body.type === "read") {
    unlock()
    return reply({ type: "read_ok", messages: [...values] })
  }
  if (values.has(body.message)) {
    // forgets unlock()
    return reply({ type: "broadcast_ok" })
  }
  values.add(body.message)
  unlock()
  for (const peer of peers) {
    if (peer !== src) {
      tell(peer, body.message)
    }
  }
  reply({ type: "broadcast_ok" })
})
