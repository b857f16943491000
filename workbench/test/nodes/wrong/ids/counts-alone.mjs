#!/usr/bin/env node
// Counts its ids as if there were no other nodes.
// `glomers test 2 --rate 20 --time-limit 1` finds duplicated.
import { createInterface } from "node:readline"

let count = 0
createInterface({ input: process.stdin }).on("line", (line) => {
  const { body, dest, src } = JSON.parse(line)
  const reply = body.type === "init" ? { type: "init_ok" } : { type: "generate_ok", id: ++count }
  process.stdout.write(`${JSON.stringify({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } })}\n`)
})
