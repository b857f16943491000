// Throws away the unfinished end of each chunk of stdin, so it loses a request whose newline comes separately.
// `glomers test 2 --rate 20 --time-limit 2` finds unavailable.
let count = 0

process.stdin.setEncoding("utf8").on("data", (chunk) => {
  const lines = chunk.split("\n").slice(0, -1).filter(Boolean)
  for (const { src, dest, body } of lines.map((line) => JSON.parse(line))) {
    const fields = body.type === "generate" ? { id: `${dest}-${++count}` } : {}
    const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields }
    console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
  }
})
