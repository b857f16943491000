import { Node } from "./maelstrom.mjs"

const node = new Node()

const seen = new Set()
let news = []

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => learn([message]))
node.on("tell", (src, { values }) => learn(values))
node.on("read", () => ({ messages: [...seen] }))

function learn(values) {
  for (const value of values) {
    if (!seen.has(value)) {
      news.push(value)
    }
    seen.add(value)
  }
}

// News wait for each other: all go to the first node, and from there to everyone.
setInterval(() => {
  const [hub, ...others] = node.ids
  const values = news
  news = []
  if (values.length === 0) {
    return
  }
  for (const to of node.id === hub ? others : [hub]) {
    deliver(to, { type: "tell", values })
  }
}, 300)

/** Sends a message again until it is answered. */
async function deliver(to, body) {
  try {
    await node.call(to, body)
  } catch {
    deliver(to, body)
  }
}

node.run()
