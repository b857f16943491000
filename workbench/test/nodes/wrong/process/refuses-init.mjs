#!/usr/bin/env node
// Answers `init` with the error of a call that has timed out, as the templates do.
import { createInterface } from "node:readline"

createInterface({ input: process.stdin }).on("line", (line) => {
  const { body, dest, src } = JSON.parse(line)
  const error = { type: "error", code: 0, text: "no reply from seq-kv", in_reply_to: body.msg_id }
  console.log(JSON.stringify({ src: dest, dest: src, body: error }))
})
