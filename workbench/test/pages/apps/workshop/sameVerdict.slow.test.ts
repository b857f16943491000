/** A program has the verdict of its saved file in the workshop, or no verdict and the name of the part that it lacks. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { Echo } from "../../../../../src/protocol/WorkloadCalls.ts"
import { whyStopped } from "../../../../pages/apps/workshop/advice.ts"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import { nameOfFile, savedFile } from "../../../../pages/apps/workshop/savedFile.ts"
import * as JudgedTest from "../../../../run/JudgedTest.ts"
import * as Simulation from "../../../../run/Simulation.ts"
import * as BrowserScript from "../../../../world/guests/BrowserScript.ts"
import { designs } from "../../../nodes/right/designs.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programs } from "../../../support/nodes/programs.ts"
import { partsOfNode } from "../../../support/pages/apps/workshop/partsOfNode.ts"
import { fixture, programOf } from "../../../support/pages/programs.ts"
import { nodeOf, removeAll, write } from "../../../support/world/guests/programs.ts"

afterAll(removeAll)

const library = programOf("").files["maelstrom.mjs"]

const inTerminal = Effect.fnUntraced(function* (challenge: string, code: string) {
  const out = yield* temporaryDirectory
  const flags = ["--bin", write({ [nameOfFile(code)]: savedFile(code, library) }), "--simulated", "--no-shrink"]
  const words = ["test", challenge, ...flags, ..."--strict --seed 0 --time-limit 1 --out".split(" "), out]
  return ["valid", "invalid", "stopped"][(yield* withoutThreads(out)(invoke(words))).code]
})

const inWorkshop = (challenge: string, code: string) =>
  Effect.match(NodeRun.run({ challenge, flags: { strict: "true", "time-limit": "1" } }, programOf(code)), {
    onSuccess: ({ conclusion }) => (conclusion.isValid ? "valid" : "invalid"),
    onFailure: (failed) => lackIn(whyStopped({ ...failed, problem: failed.text }, code).text) ?? "stopped"
  })

/** The files of a node that answers an echo with the value of an expression. */
const filesOf = (value: string) => ({ "node.mjs": nodeOf(value) })

const valueIn = (nodes) => Simulation.run(nodes, { size: 1 }, ({ nodes: [node] }) => node.call(Echo.echo, { echo: "" }))

const lackIn = (text: string) =>
  /^(?:On n\d(?:, line \d+)?|n\d ended): Error: (.*) is not in the browser/.exec(text)?.[1]

/** The right programs of the catalogue that need only the library, each with its challenge. */
const catalogue = {
  "borrows-a-name": "1",
  "broadcast-by-rows": "3d",
  "broadcast-by-star": "3d",
  "broadcast-in-array": "3a",
  "broadcast-in-batches": "3b",
  "broadcast-to-all": "3b",
  "broadcast-until-answered": "3c",
  "durable-counter": "4",
  "echo-with-log": "1",
  "lists-minus-one": "5a",
  "log-in-memory": "5a",
  "log-with-key-for-each-record": "5b",
  "passes-requests-on": "1",
  "registers-by-gossip": "6c",
  "registers-in-memory": "6a"
}

const textOf = (file: string) =>
  readFileSync(join(import.meta.dirname, "../../../nodes/right/nodes", file), "utf8").replace(
    /"\S*maelstrom.mjs"/,
    '"./maelstrom.mjs"'
  )

layer(NodeServices.layer, { excludeTestServices: true })("the workshop and the command line", (it) => {
  it.effect.each(partsOfNode)("agree on $name", ({ challenge, code, lacks, verdict }) =>
    Effect.gen(function* () {
      const found = [yield* inTerminal(challenge, code), yield* inWorkshop(challenge, code)]
      assert.deepStrictEqual(found, [verdict, lacks ?? verdict])
    })
  )

  it.effect.each(["globalThis", "process"])("know the same members of %s", (owner) =>
    Effect.gen(function* () {
      const listing = `[${owner}, Object.getPrototypeOf(${owner})].flatMap(Object.getOwnPropertyNames).join()`
      const names = (yield* valueIn({ program: write(filesOf(listing)) })).echo.split(",")
      assert.isAbove(names.length, 50)
      for (const name of names.filter((name) => !/^(_|undefined$|exitCode$|localStorage$)/.test(name))) {
        const files = filesOf(`(() => { try { return typeof ${owner}.${name} } catch {} })()`)
        const found = yield* Effect.match(valueIn(BrowserScript.program(files)), {
          onSuccess: ({ echo }) => echo,
          onFailure: ({ message }) => lackIn(message)
        })
        assert.oneOf(found, ["function", "object", "number", "string", `${owner}.${name}`], name)
      }
    })
  )

  it.effect.each(Object.entries(catalogue))("agree on the right program %s", ([name, challenge]) =>
    Effect.gen(function* () {
      const verdict = yield* inTerminal(challenge, fixture(name))
      assert.notStrictEqual(verdict, "stopped")
      assert.strictEqual(yield* inWorkshop(challenge, fixture(name)), name === "durable-counter" ? "node:fs" : verdict)
    })
  )

  it.effect.each(designs)("have the same history for the right design $program", (design) =>
    Effect.gen(function* () {
      const { program, rate, settings, workload } = design
      const [file, ...args] = program
      const main = `process.argv.push(...${JSON.stringify(args)})\nawait import("./design.mjs")`
      const files = {
        "node.mjs": main,
        "design.mjs": textOf(file),
        "tools.mjs": textOf("tools.mjs"),
        "single-node.mjs": textOf("../programs/single-node.mjs"),
        "maelstrom.mjs": library
      }
      const test = (nodes) =>
        JudgedTest.run(nodes, { nodeCount: 3, timeLimit: "1 second", ...settings, rate, workload })
      const onNode = yield* test({ program: write(files) })
      yield* Effect.match(test(BrowserScript.program(files)), {
        onSuccess: ({ record }) =>
          assert.strictEqual(JSON.stringify(record.history), JSON.stringify(onNode.record.history)),
        onFailure: ({ message }) => assert.oneOf(lackIn(message), ["node:fs", "Blob"], message)
      })
    })
  )
})

describe("the programs that both routes are tried with", (it) => {
  it("are all right programs of the catalogue that stand alone", () => {
    const names = programs.filter((path) => path.includes("/right/")).map((path) => basename(path, ".mjs"))
    assert.sameMembers([...Object.keys(catalogue), "keeps-files", "polls-without-pause", "single-node"], names)
  })
})
