/**
 * An echo node in JavaScript that is written for speed alone: answers of one read leave in one write, and no checks.
 */
let begun = ""
process.stdin.setEncoding("utf8").on("data", (text) => {
  const lines = (begun + text).split("\n")
  begun = lines.pop()
  let answers = ""
  for (const line of lines) {
    const { body, dest, src } = JSON.parse(line)
    const echo = body.type === "init" ? `"type":"init_ok"` : `"type":"echo_ok","echo":${JSON.stringify(body.echo)}`
    answers += `{"src":"${dest}","dest":"${src}","body":{${echo},"in_reply_to":${body.msg_id}}}\n`
  }
  process.stdout.write(answers)
})
