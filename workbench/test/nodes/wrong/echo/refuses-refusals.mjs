// Echoes correctly. After a second n0 greets n1, and from then on each refuses the other's refusal.
// `glomers test 1 --node-count 2 --rate 1000 --time-limit 2` finds endless-messages.
import { createInterface } from "node:readline"

// With the argument `clock`, no two refusals are equal.
let clock = 0
const stamped = (body) =>
  process.argv.at(-1) === "clock" && body.type === "error" ? { ...body, clock: ++clock } : body
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body: stamped(body) }))

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const { echo, msg_id, type } = body
  if (type === "init" && dest === "n0") {
    setTimeout(() => send("n0", "n1", { type: "hello", msg_id: 1 }), 1000)
  }
  const fields = type === "init" || type === "echo" ? { type: `${type}_ok`, echo } : { type: "error", code: 10, msg_id }
  send(dest, src, { in_reply_to: msg_id, ...fields })
})
