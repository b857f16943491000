// A node for broadcast that answers reads in an odd way, named by its argument.
// `glomers test 3a --time-limit 2 -- strings` finds wrong-type.
import { createInterface } from "node:readline"

const [how] = process.argv.slice(2)
const seen = new Set()
let id
let peers = []

const print = (dest, json) => console.log(`{"src":"${id}","dest":"${dest}","body":${json}}`)

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line)
  const reply = (fields) => print(src, `{"in_reply_to":${body.msg_id},${fields}}`)
  switch (body.type) {
    case "init":
      id = body.node_id
      peers = body.node_ids.filter((peer) => peer !== id)
      return reply('"type":"init_ok","node_id":"ignored"')
    case "topology":
      return reply('"type":"topology_ok"')
    case "broadcast":
      seen.add(body.message)
      for (const peer of peers) {
        print(peer, `{"type":"gossip","message":${body.message}}`)
      }
      return reply('"type":"broadcast_ok"')
    case "gossip":
      return seen.add(body.message)
    case "read":
      return reply(`"type":"read_ok",${reads[how]([...seen])}`)
  }
})

const reads = {
  strings: (values) => `"messages":${JSON.stringify(values.map(String))}`,
  floats: (values) => `"messages":[${values.map((value) => `${value}.0`)}]`,
  "another-field": (values) => `"value":${JSON.stringify(values)}`
}
