// A node for echo whose replies match no request, in a way that its argument names.
// `glomers test 1 --strict --time-limit 2 -- off` finds unmatched-reply.
import { createInterface } from "node:readline"

const [how] = process.argv.slice(2)
const inReplyTo = {
  none: () => undefined,
  str: (id) => String(id),
  off: (id) => id + 1
}[how]

createInterface({ input: process.stdin }).on("line", (line) => {
  const { body, dest, src } = JSON.parse(line)
  const answer =
    body.type === "init"
      ? { type: "init_ok", in_reply_to: body.msg_id }
      : { type: "echo_ok", echo: body.echo, in_reply_to: inReplyTo(body.msg_id) }
  console.log(JSON.stringify({ src: dest, dest: src, body: answer }))
})
