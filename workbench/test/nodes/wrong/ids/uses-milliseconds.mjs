// Its ids are the node's name and the time, so two ids of one millisecond are equal.
// `glomers test 2 --time-limit 0.5` finds duplicated.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

node.on("generate", () => ({ id: node.id + "-" + Date.now() }))

node.run()
