import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

node.on("echo", (src, body) => {
  console.error("got", body.echo)
  return { echo: body.echo }
})

node.run()
