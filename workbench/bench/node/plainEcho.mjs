/**
 * The plainest echo node in JavaScript: a line at a time, a write for each answer, and no checks.
 */
import { createInterface } from "node:readline"

createInterface({ input: process.stdin }).on("line", (line) => {
  const { body, dest, src } = JSON.parse(line)
  const answer = body.type === "init" ? { type: "init_ok" } : { type: "echo_ok", echo: body.echo }
  console.log(JSON.stringify({ src: dest, dest: src, body: { ...answer, in_reply_to: body.msg_id } }))
})
