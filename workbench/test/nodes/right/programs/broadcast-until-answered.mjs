import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const messages = new Set()
let neighbours = []

node.on("topology", (src, { topology }) => {
  neighbours = topology[node.id]
})

node.on("broadcast", (src, { message }) => {
  if (messages.has(message)) return
  messages.add(message)
  for (const id of neighbours) {
    if (id !== src) tell(id, message)
  }
})

async function tell(id, message) {
  let done = false
  while (!done) {
    try {
      await node.call(id, { type: "broadcast", message })
      done = true
    } catch (error) {
      console.error("again", id, message)
    }
  }
}

node.on("read", () => ({ messages: [...messages] }))

node.run()
