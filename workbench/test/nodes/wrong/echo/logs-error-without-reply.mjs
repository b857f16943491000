// The handler of echo throws. The node logs the error and goes on, as servers do.
// `glomers test 1 --time-limit 2` finds never-succeeded.
import { createInterface } from "node:readline"

const handle = async ({ src, dest, body }) => {
  const echo = body.type === "echo" ? body.payload.echo : undefined
  console.log(
    JSON.stringify({ src: dest, dest: src, body: { type: `${body.type}_ok`, echo, in_reply_to: body.msg_id } })
  )
}
createInterface({ input: process.stdin }).on("line", (line) => {
  console.error(`Received ${line}`)
  handle(JSON.parse(line)).catch((error) => console.error(error))
})
