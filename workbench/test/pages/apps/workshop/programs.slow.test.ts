import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { adviceOn } from "../../../../pages/apps/workshop/advice.ts"
import { officialTests } from "../../../../pages/apps/workshop/Answer.ts"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import { tasks } from "../../../../pages/apps/workshop/tasks.ts"

const folder = join(import.meta.dirname, "../../../fixtures/workshop")
const library = join(import.meta.dirname, "../../../../cli/commands/init/templates/js/maelstrom.mjs")

const lost = /Until when does the sender keep trying\?$/

/** Programs as beginners write them, whose names begin with their challenge, and the page's verdict on each. */
const programs: { readonly [name: string]: RegExp | "valid" } = {
  "1-return": "valid",
  "2-random": /^What makes an id different/,
  "2-time": /those that the same node gave out before\?$/,
  "3a-array": "valid",
  "3b-everyone": "valid",
  "3b-neighbours": /and do those pass it on\?$/,
  "3c-1b": lost,
  "3c-twice": lost,
  "3c-until-answered": "valid",
  "3d-rows": "valid",
  "3d-star": "valid",
  "3e-batch": "valid",
  "4-1": /^Requests fail with “current value \d+ is not \d+”/,
  "4-3": "valid",
  "4-own-key": /^What makes sure that the store answers with its latest value\?/,
  "4-plus": /can an addition be dropped or overwritten\?$/,
  "4-plus-again": /count twice\?$/,
  "5a-highest": "valid",
  "5b-1": /^Where does a node look for the records of a log/,
  "5b-3": /even if a lower one was committed since\?$/,
  "5b-even-odd": /did it get that record only after a later one\?$/,
  // The program misses the workshop's limit, and in some runs an earlier commit replaces a later commit.
  "5c-store": /^A message between the nodes can carry many requests\./,
  "6a-switch": "valid",
  "6b-1": lost,
  "6b-2": lost,
  "6b-3": /Can two updates have the same version\?$/,
  "6b-4": /^Do all nodes keep the same one of two updates/,
  "6b-clock": lost,
  "6c-5": /^A transaction wrote a key twice, and a client read the first value\./,
  "6c-everything": "valid"
}

const read = (name: string) => {
  const [id = ""] = name.split("-")
  const code = readFileSync(join(folder, `${name}.mjs`), "utf8")
  return { id, code, program: { files: { "node.mjs": code, "maelstrom.mjs": readFileSync(library, "utf8") } } }
}

/** The failure that the page finds: in its short test, or else in the official ones. */
const failureOf = Effect.fnUntraced(function* (name: string, tests: number) {
  const { code, id, program } = read(name)
  const { seed = 0, timeLimit } = tasks[id]!
  const flags = { strict: "true", seed: String(seed), ...(timeLimit && { "time-limit": String(timeLimit) }) }
  const short = yield* NodeRun.run({ challenge: id, flags }, program)
  const failed = short.conclusion.isValid ? yield* NodeRun.confirm(id, program, () => {}, tests) : short
  return failed && adviceOn(id, failed, code)
})

describe("the verdict of the workshop", () => {
  it.effect.each(Object.entries(programs))("on %s is the official one, with a question that fits", ([name, said]) =>
    Effect.gen(function* () {
      const found = yield* failureOf(name, said === "valid" ? 0 : officialTests)
      if (said === "valid") {
        assert.isUndefined(found)
      } else {
        assert.match(found ?? "valid", said)
      }
    })
  )
})
