import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import type { Program } from "../../../world/guests/Guest.ts"
import * as JavaScript from "../../../world/guests/JavaScript.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import * as Watch from "../../../world/guests/Watch.ts"
import * as SimulatedTest from "../../../run/SimulatedTest.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"
import { removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const library = readFileSync(`${import.meta.dirname}/../../../cli/commands/init/templates/js/maelstrom.mjs`, "utf8")

const source = (type = "") => `import { Node } from "./maelstrom.mjs"

const node = new Node()
const words = new Set()
let count${type} = 0
const last = new Map()
const clock = { get now() { return Math.random() }, zone: "utc" }
const reply = (echo) => ({ echo })

node.on("echo", async (src, { echo }) => {
  words.add(echo)
  last.set("word", { count: ++count })
  console.error("got", echo)
  await node.call(node.id, { type: "note", chance: Math.random() })
  return reply(echo)
})
node.on("note", () => ({}))
node.run()`

const operations = JSON.stringify(["a", "b"].map((value, at) => ({ time: at * 1e8, client: 0, f: "echo", value })))

const run = Effect.fnUntraced(function* (program: Program, watch?: Watch.Watch) {
  const { options } = yield* planOf({ challenge: "1", flags: { operations } })
  return yield* SimulatedTest.run(program, workloads.echo, options, watch && { watch })
})

describe("a watched run", () => {
  it.effect.each([
    { file: "node.mjs", make: () => BrowserScript.program({ "node.mjs": source(), "maelstrom.mjs": library }) },
    { file: "node.mjs", make: () => JavaScript.program(write({ "node.mjs": source(), "maelstrom.mjs": library }), []) },
    {
      file: "node.mts",
      make: () => JavaScript.program(write({ "node.mts": source(": number"), "maelstrom.mjs": library }), [])
    }
  ])("equals the unwatched run, and records variables, logs and the lines that sent messages: %#", ({ file, make }) =>
    Effect.gen(function* () {
      const watch = Watch.make()
      const { journal } = yield* run(make(), watch)
      assert.strictEqual(JSON.stringify(journal), JSON.stringify((yield* run(make())).journal))

      const turns = watch.turns.filter(({ logged }) => logged.length > 0)
      assert.deepStrictEqual(
        turns.map(({ logged, position }) => [logged, journal[position - 1]!.message.body["echo"]]),
        [
          [["got a"], "a"],
          [["got b"], "b"]
        ]
      )
      assert.deepStrictEqual(turns[0]!.variables, {
        words: new Set(["a"]),
        count: 1,
        last: { word: { count: 1 } },
        clock: { zone: "utc" },
        reply: undefined
      })
      const note = journal.find(({ message }) => message.body.type === "note")!
      assert.deepStrictEqual(watch.sentFrom.get(note.message.id), { file, line: 14 })
      assert.deepStrictEqual([...watch.sources.keys()], [file])
    })
  )
})

describe("the variables of a watched run", () => {
  it.effect('include all of a declaration, and tell the keys 8 and "8" of a Map apart', () =>
    Effect.gen(function* () {
      const declared = `let a = Math.max(1, 2), b = "x, y = 1", c\nconst keys = new Map([[8, 1], ["8", 2]]), f = (p, q) => p; let d = 4\n`
      const watch = Watch.make()
      yield* run(BrowserScript.program({ "node.mjs": `${source()}\n${declared}`, "maelstrom.mjs": library }), watch)
      assert.deepInclude(watch.turns.at(-1)!.variables, { a: 2, b: "x, y = 1", d: 4, keys: { 8: 1, '"8"': 2 } })
      assert.doesNotHaveAnyKeys(watch.turns.at(-1)!.variables, ["y", "q"])
    })
  )

  it.effect("show every entry of a Map whose keys are objects, as a pair", () =>
    Effect.gen(function* () {
      const code = `${source()}\nconst waiting = new Map([[{ term: 1 }, "a"], [{ term: 1 }, "b"]])\n`
      const watch = Watch.make()
      yield* run(BrowserScript.program({ "node.mjs": code, "maelstrom.mjs": library }), watch)
      assert.deepInclude(watch.turns.at(-1)!.variables, { waiting: ["a", "b"].map((value) => [{ term: 1 }, value]) })
    })
  )
})
