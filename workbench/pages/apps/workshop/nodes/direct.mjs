import { Node } from "./maelstrom.mjs"

const node = new Node()

const seen = new Set()

node.on("topology", () => ({}))

node.on("broadcast", (src, { message }) => {
  seen.add(message)
  for (const to of node.ids) {
    if (to !== node.id) {
      deliver(to, { type: "tell", value: message })
    }
  }
})

node.on("tell", (src, { value }) => {
  seen.add(value)
})

node.on("read", () => ({ messages: [...seen] }))

/** Sends a message again until it is answered. */
async function deliver(to, body) {
  try {
    await node.call(to, body)
  } catch {
    deliver(to, body)
  }
}

node.run()
