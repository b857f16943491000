// A node for challenge 3 with a race: it sends each value once to all other nodes, and never again. Where a message is
// lost, or meets a link that is cut, a node lacks the value for good. `--delay 50` sends 50 ms later, from a timer, and `--log`
// logs what arrives.
// `glomers test 3c --time-limit 2` finds lost.
import { createInterface } from "node:readline"
let id, ids
const values = new Set()
const delay = process.argv.includes("--delay") ? Number(process.argv.at(-1)) : undefined
const send = (dest, body) => console.log(JSON.stringify({ src: id, dest, body }))
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line)
  const reply = (rest) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...rest })
  const tell = () => {
    for (const node of ids.filter((node) => node !== id)) {
      send(node, { type: "gossip", message: body.message })
    }
  }
  switch (body.type) {
    case "init":
      id = body.node_id
      ids = body.node_ids
      return reply()
    case "topology":
      return reply()
    case "broadcast":
      values.add(body.message)
      if (delay === undefined) {
        tell()
      } else {
        setTimeout(tell, delay)
      }
      return reply()
    case "gossip":
      if (process.argv.includes("--log")) {
        // As Maelstrom's library for Go does.
        console.error(`2026/01/01 10:00:00 Received {${src} ${id} ${JSON.stringify(body)}}`)
        console.error(`got ${body.message}`)
      }
      values.add(body.message)
      return
    case "read":
      return reply({ messages: [...values] })
  }
})
