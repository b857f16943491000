#!/usr/bin/env node
// Tells its peers each value, and answers what they tell it with a message of the same type. Go's library sends
// in_reply_to 0 for a message without msg_id, and takes 0 for "no reply", so each answer is answered again.
// `glomers test 3b --time-limit 2` finds endless-messages.
import { createInterface } from "node:readline"
let id,
  peers = []
const values = new Set()
const send = (dest, body) => console.log(JSON.stringify({ src: id, dest, body }))
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line)
  const reply = (rest) => send(src, { ...rest, in_reply_to: body.msg_id ?? 0 })
  if (body.type === "init") {
    id = body.node_id
    peers = body.node_ids.filter((n) => n !== id)
    reply({ type: "init_ok" })
  }
  if (body.type === "topology") {
    reply({ type: "topology_ok" })
  }
  if (body.type === "read") {
    reply({ type: "read_ok", messages: [...values] })
  }
  if (body.type === "broadcast") {
    values.add(body.message)
    for (const peer of peers) {
      send(peer, { type: "gossip", values: [body.message] })
    }
    reply({ type: "broadcast_ok" })
  }
  if (body.type === "gossip") {
    body.values.forEach((v) => values.add(v))
    reply({ ...body, type: "gossip" })
  }
})
