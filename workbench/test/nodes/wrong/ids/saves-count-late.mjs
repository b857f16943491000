// Saves its count only at every hundredth id, so it repeats the later ids after a restart.
// `glomers test 2 --node-count 1 --rate 200 --nemesis crash --nemesis-interval 0.5 --time-limit 4 --seed 1` finds duplicated.
import { open, readFile } from "node:fs/promises"
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const saved = readFile("count", "utf8").then(Number, () => 0)
let count = 0
node.on("generate", async () => {
  const id = (await saved) + ++count
  if (id % 100 === 0) {
    const file = await open("count", "w")
    await file.write(String(id))
    await file.sync()
    await file.close()
  }
  return { id: `${node.id}-${id}` }
})
node.run()
