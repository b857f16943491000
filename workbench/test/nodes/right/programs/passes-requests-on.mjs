// n1 passes on the message of a client as it is, and n0 answers the client.
import { createInterface } from "node:readline"

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const reply = { type: `${body.type}_ok`, echo: body.echo, in_reply_to: body.msg_id }
  const answers = body.type === "init" || dest === "n0"
  console.log(JSON.stringify(answers ? { src: dest, dest: src, body: reply } : { src, dest: "n0", body }))
})
