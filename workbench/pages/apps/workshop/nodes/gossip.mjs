import { Node } from "./maelstrom.mjs"

const node = new Node()

const seen = new Set()
let neighbours = []

node.on("topology", (src, { topology }) => {
  neighbours = topology[node.id]
})

node.on("broadcast", (src, { message }) => learn([message]))
node.on("tell", (src, { values }) => learn(values, src))
node.on("read", () => ({ messages: [...seen] }))

function learn(values, from) {
  const news = values.filter((value) => !seen.has(value))
  if (news.length === 0) {
    return
  }
  for (const value of news) {
    seen.add(value)
  }
  for (const to of neighbours) {
    if (to !== from) {
      node.send(to, { type: "tell", values: news })
    }
  }
}

// Whatever was lost is sent again, half a second later.
setInterval(() => {
  for (const to of neighbours) {
    node.send(to, { type: "tell", values: [...seen] })
  }
}, 500)

node.run()
