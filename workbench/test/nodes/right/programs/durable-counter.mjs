// Its own total is synced before add_ok; the totals of peers come by gossip. No addition is ever lost.
import { appendFileSync, existsSync, readFileSync, openSync, fsyncSync } from "node:fs"
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const text = existsSync("adds") ? readFileSync("adds", "utf8") : ""
const saved = [...text.matchAll(/<(\d+)>/g)].map((match) => Number(match[1]))
let own = saved.reduce((a, b) => a + b, 0)
appendFileSync("adds", "\n", { flush: true })
fsyncSync(openSync(".", "r"))
const others = {}
node.on("add", (_, { delta }) => {
  appendFileSync("adds", `<${delta}>`, { flush: true })
  own += delta
})
setInterval(() => node.ids?.forEach((to) => to !== node.id && node.send(to, { type: "mine", own })), 300)
node.on("mine", (src, body) => void (others[src] = Math.max(others[src] ?? 0, body.own)))
node.on("read", () => ({ value: Object.values(others).reduce((a, b) => a + b, own) }))
node.run()
