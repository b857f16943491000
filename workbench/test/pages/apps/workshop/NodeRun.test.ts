import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import * as Scenario from "../../../../plan/Scenario.ts"
import { fromLink } from "../../../support/plan/fromLink.ts"
import { nodeWith } from "../../../support/pages/apps/workshop/mistakes.ts"
import { programOf } from "../../../support/pages/programs.ts"
import { playgroundLinks } from "../../../support/pages/apps/workshop/playgroundLinks.ts"

const scenarioOf = (hash: string) => fromLink(hash.replace(/step=\d+&/, ""))!

describe("a link to a step of the playground", () => {
  it.effect.each([...playgroundLinks])("leads to a run that shows the step's finding: $hash", ({ finding, hash }) =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run(scenarioOf(hash))
      assert.strictEqual(data.summary.anomalies[0]?.name, finding)
      assert.strictEqual(data.summary.isValid, finding === undefined)
    })
  )
})

describe("a visitor's program", () => {
  it.effect("is stopped if it steadily sends far too many messages", () =>
    Effect.gen(function* () {
      const code = `import { Node } from "./maelstrom.mjs"
        const node = new Node()
        node.on("topology", () => void setInterval(() => node.ids.forEach((id) => node.send(id, { type: "ping" })), 1))
        node.on("ping", () => {})
        node.run()`
      const library = readFileSync(
        `${import.meta.dirname}/../../../../cli/commands/init/templates/js/maelstrom.mjs`,
        "utf8"
      )
      const program = { files: { "node.mjs": code, "maelstrom.mjs": library } }
      const error = yield* Effect.flip(NodeRun.run({ challenge: "3b", flags: { "node-count": "6" } }, program))
      assert.match(error.text, /^Your nodes sent \d+ messages in less than/)
    })
  )
})

describe("the smallest run of a program", () => {
  it.effect.each([
    { period: 2, hasOperations: true },
    { period: 150, hasOperations: false }
  ])("has a short command if ids repeat after $period", ({ hasOperations, period }) =>
    Effect.gen(function* () {
      const program = programOf(nodeWith(`let n = 0\nnode.on("generate", () => ({ id: n++ % ${period} }))`))
      const flags = { "node-count": "1", "time-limit": "0.25", nemesis: "" }
      const { data, scenario } = (yield* NodeRun.smallest({ scenario: { challenge: "2", flags }, program }))!
      assert.strictEqual("operations" in scenario.flags, hasOperations)
      assert.isBelow(data.summary.again!.length, 8192)
      assert.isFalse((yield* NodeRun.run(scenario, program)).conclusion.isValid)
    })
  )
})

describe("the official tests", () => {
  it.effect.each([
    { challenge: "5b", first: [0, 1, 2, 3, 4, 5] },
    { challenge: "3c", first: [5, 0, 1, 2, 3, 4] },
    { challenge: "6c", first: [5, 0, 1, 2, 3, 4] }
  ])("of $challenge begin with the seed of the command line, and use each seed once", ({ challenge, first }) =>
    Effect.gen(function* () {
      const later = Array.from({ length: 14 }, (_, index) => 6 + index)
      assert.deepStrictEqual(yield* NodeRun.officialSeeds(challenge), [...first, ...later])
    })
  )
})

describe("a scenario", () => {
  it.effect("is shrunk on request to the smallest scenario that fails in the same way", () =>
    Effect.gen(function* () {
      const { hash } = playgroundLinks.find(({ finding }) => finding === "lost")!
      const { data, scenario } = yield* NodeRun.run(scenarioOf(`${hash}&shrink=true`))
      assert.strictEqual(data.summary.anomalies[0]?.name, "lost")
      assert.lengthOf(JSON.parse(scenario.flags["operations"]!), 1)
      assert.match(scenario.flags["interventions"]!, /^\S+ cut n\d n\d$/)
    })
  )

  it.effect("reproduces the smallest run byte for byte until it is edited", () =>
    Effect.gen(function* () {
      for (const { hash } of playgroundLinks.filter(({ finding }) => finding !== undefined)) {
        const { data, scenario } = yield* NodeRun.run(scenarioOf(`${hash}&shrink=true`))
        if (!("shrink" in scenario.flags)) {
          const opened = yield* NodeRun.run(fromLink(Scenario.toLink(scenario))!)
          assert.deepStrictEqual(opened.data.messages, data.messages)
          assert.isFalse(opened.data.summary.isValid)
          const { flags } = scenario
          const changed = yield* NodeRun.run({ ...scenario, flags: { ...flags, operations: "[]" } })
          assert.notDeepEqual(changed.data.messages, data.messages)
        }
      }
    })
  )

  it.effect.each([
    { flags: { operations: "broadcast 7" }, problem: /--operations.*JSON such as/ },
    {
      flags: { operations: '[{"time":0,"client":0,"f":"read","value":null},{"client":1,"f":"read","value":null}]' },
      problem: /entry 2 is \{"client":1,/
    },
    {
      challenge: "lin-kv",
      flags: {
        operations: '[{"time":0,"client":0,"f":"read","value":[1,null]},{"time":1,"client":0,"f":"cas","value":[1,2]}]'
      },
      problem: /in entry 2 a cas of \[1,2\], expected \[key, \[old, new\]\]/
    },
    {
      flags: { operations: '[{"time":0,"client":9,"f":"read","value":null}]' },
      problem: /a client 9, expected 0 to 4/
    },
    { flags: { operations: '[{"time":0,"client":0,"f":"write","value":1}]' }, problem: /a write.*broadcast, read/ },
    { flags: { rate: "many" }, problem: /--rate.*many/ },
    { flags: { colour: "red" }, problem: /no flag --colour/ },
    { flags: { strategy: "hope" }, problem: /no strategy hope, expected one of: replicated, simple, flood/ },
    { flags: { interventions: "1 crash n7" }, problem: /names n7/ },
    { challenge: "1", flags: { rate: "5000" }, problem: /too many for a page: lower the rate/ }
  ])("that cannot be run says why: $flags", ({ challenge = "3b", flags, problem }) =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(NodeRun.run({ challenge, flags: { "time-limit": "10", ...flags } }))
      assert.match(error.text, problem)
    })
  )
})
