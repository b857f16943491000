// Acknowledges the values of other nodes without storing them. As a counter, it never reads its sum back from lin-kv.
// Its first argument is the msg_id of its requests.
// `glomers test 3b --node-count 2 --time-limit 2 -- 1` finds lost.
import { createInterface } from "node:readline"

const known = []
let peers
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const send = (to, text) => console.log(`{"src":"${dest}","dest":"${to}","body":${text}}`)
  peers ??= body.node_ids.filter((node) => node !== dest)
  if (body.type === "broadcast") {
    known.push(body.message)
    peers.forEach((peer) => send(peer, `{"type":"tell","value":${body.message},"msg_id":${process.argv[2]}}`))
  }
  if (body.type === "add") {
    send("lin-kv", `{"type":"write","key":"sum","value":${body.delta},"msg_id":${process.argv[2]}}`)
  }
  if (body.type === "tell") {
    send(src, `{"type":"tell_ok","in_reply_to":${process.argv[2]}}`)
  } else if (body.in_reply_to === undefined) {
    const state = process.argv[3] === "counter" ? { value: 0 } : { messages: known }
    const fields = body.type === "read" ? state : {}
    send(src, JSON.stringify({ type: `${body.type}_ok`, ...fields, in_reply_to: body.msg_id }))
  }
})
