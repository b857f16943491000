// Draws its ids at random from too small a range.
// `glomers test 2 --time-limit 30 --seed 1` finds duplicated.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

node.on("generate", () => {
  return { id: Math.floor(Math.random() * 1000000000) }
})

node.run()
