// Every node sends itself messages in the name of the last node.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
node.on("echo", (_, { echo }) => {
  console.log(JSON.stringify({ src: node.ids.at(-1), dest: node.id, body: { type: "hello" } }))
  return { echo }
})
node.on("hello", () => {})
node.run()
