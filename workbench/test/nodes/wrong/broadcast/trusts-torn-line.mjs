// A node for broadcast that keeps each value in a line of a file. With the argument "trusting" it expects that every
// line is whole, though a crash can leave a part of the last one.
// `glomers test 3a --nemesis crash --nemesis-interval 1 --time-limit 5 --seed 4 -- trusting` finds failed-after-crash.
import fs from "node:fs"
import { createInterface } from "node:readline"

const isTrusting = process.argv[2] === "trusting"
const lines = fs.existsSync("values") ? fs.readFileSync("values", "utf8").split("\n") : []
const whole = (isTrusting ? lines : lines.slice(0, -1)).filter((line) => line !== "")
const values = whole.flatMap((line) => (isTrusting || /^\["value",\d+\]$/.test(line) ? [JSON.parse(line)[1]] : []))
const file = fs.openSync("values", "a")
if (lines.at(-1)) {
  fs.writeSync(file, "\n")
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  if (body.type === "broadcast") {
    values.push(body.message)
    fs.writeSync(file, `${JSON.stringify(["value", body.message])}\n`)
    fs.fsyncSync(file)
  }
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...(body.type === "read" && { messages: values }) }
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
})
