// Saves to one file and loads another, so a restart forgets everything.
// `glomers test lin-kv --strict --nemesis crash --nemesis-interval 1 --nemesis-targets all --time-limit 5` finds wrong-refusal.
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { Node, MaelstromError } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
const node = new Node()
const data = existsSync("data.json") ? JSON.parse(readFileSync("data.json", "utf8")) : {}
const get = (key) => {
  if (!(key in data)) {
    throw new MaelstromError(20, "none")
  }
  return data[key]
}
const put = (key, value) => ((data[key] = value), writeFileSync("date.json", JSON.stringify(data), { flush: true }), {})
const on = (type, f) => node.on(type, (_, body) => (node.id === "n0" ? f(body) : node.call("n0", body, 4000)))
on("read", ({ key }) => ({ value: get(key) }))
on("write", ({ key, value }) => put(key, value))
on("cas", ({ key, from, to }) => {
  if (get(key) !== from) {
    throw new MaelstromError(22, "other")
  }
  return put(key, to)
})
node.run()
