// Draws its ids at random from too small a range.
// `glomers test 2 --strict --seed 0` finds duplicated.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

node.on("generate", () => {
  return { id: Math.floor(Math.random() * 1000000000) }
})

node.run()
