import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import * as ReportPage from "../../../pages/data/ReportPage.ts"
import * as RunData from "../../../pages/data/RunData.ts"
import * as Lanes from "../../../pages/data/Lanes.ts"
import type { Cell, Row, Strip } from "../../../pages/data/Strip.ts"
import * as Values from "../../../pages/data/Values.ts"
import { adviceOn } from "../../../pages/apps/workshop/advice.ts"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import { execute, reportOf } from "../../../plan/execute.ts"
import { type Flags, fromCommand } from "../../../plan/Scenario.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"

const source = (path: string) => readFileSync(join(import.meta.dirname, "../../..", path), "utf8")
const fixture = (name: string) => source(`test/fixtures/workshop/${name}.mjs`)
const nodeOf = (name: string) => source(`pages/apps/workshop/nodes/${name}.mjs`)

const programOf = (code: string) => ({
  files: {
    "node.mjs": `${code}\n//# sourceURL=node.mjs`,
    "maelstrom.mjs": source("cli/commands/init/templates/js/maelstrom.mjs")
  }
})

/** The strip of the smallest run in which a program fails. */
const smallest = Effect.fnUntraced(function* (challenge: string, code: string, flags: Flags) {
  const scenario = { challenge, flags: { strict: "true", ...flags } }
  return (yield* NodeRun.smallest({ scenario, program: programOf(code) }))!.data.strip!
})

/** The strip of a whole run of our own nodes. */
const whole = (command: string) =>
  Effect.map(NodeRun.run(fromCommand(`npx glomers test ${command}`)!), ({ data }) => data.strip)

/** Operations that all begin at once, each by its own client. */
const atOnce = (...all: ReadonlyArray<readonly [client: number, f: string, value: unknown]>): string =>
  JSON.stringify(all.map(([client, f, value]) => ({ time: 0, client, f, value })))

const textOf = ({ words }: Row): string => words.join("")
const textsOf = ({ rows }: Strip): ReadonlyArray<string> => rows.map(textOf)
const decisiveOf = ({ decisive, rows }: Strip): Row => rows[decisive]!
const heldIn = ({ fields }: Cell): ReadonlyArray<string> =>
  fields.map(({ before, name, text }) => `${name} ${before ? `${before} → ` : ""}${text}`)

describe("the strip of the smallest run", () => {
  it.effect.each([
    { number: "4611686018427387905", shown: "…387905" },
    { number: "1.0", shown: "1.0" }
  ])("shows messages whose ids and fields hold the number $number", ({ number, shown }) =>
    Effect.gen(function* () {
      const code = source("test/fixtures/differences/wide-ids.mjs")
        .replace(`"type":"tell",`, `"type":"tell","time":${number},`)
        .replaceAll("${process.argv[2]}", number)
      const flags = { "node-count": "2", "time-limit": "1", operations: atOnce([0, "broadcast", 7]) }
      assert.include(textsOf(yield* smallest("3b", code, flags)).join("\n"), `time: ${shown}`)
    })
  )

  it.effect("shows the message that repeats without end, and calls no message in flight lost", () =>
    Effect.gen(function* () {
      const scenario = { challenge: "3b", flags: { "node-count": "1", operations: atOnce([0, "broadcast", 7]) } }
      const { data, conclusion } = yield* NodeRun.run(scenario, programOf(fixture("3b-forward-forever")))
      assert.include(conclusion.lead, `were the same: n0 sent itself {"type":"broadcast","message":7}.`)
      assert.match(textOf(decisiveOf(data.strip!)), /^n0 sends broadcast 7 to n0, \d+ times\.$/)
      assert.notInclude(textsOf(data.strip!).join(), "lost")
    })
  )

  it.effect("opens at the lost message, with both attempts, the variables of both nodes and the sending line", () =>
    Effect.gen(function* () {
      const flags = { "node-count": "2", nemesis: "", interventions: "0 cut n0 n1", "time-limit": "5" }
      const strip = yield* smallest("3c", fixture("3c-retry-once"), {
        ...flags,
        operations: atOnce([0, "broadcast", 7])
      })
      assert.deepStrictEqual(textsOf(strip), [
        "The link between n0 and n1 breaks.",
        "A client sends broadcast 7 to n0.",
        "n0 sends gossip 7 to n1, twice. Each one is lost.",
        "n0 answers broadcast with ok.",
        "The link works again.",
        "A client sends read to n1. Answer: messages: []. 7 is missing."
      ])
      const { cells, cut, marks } = decisiveOf(strip)
      assert.deepStrictEqual(cells.map(heldIn), [["request: broadcast 7", "seen = {7}"], ["seen = {}"]])
      assert.deepStrictEqual(
        cells.map(({ isLit }) => isLit),
        [true, false]
      )
      assert.deepStrictEqual(cut, [["n0", "n1"]])
      assert.deepStrictEqual(
        marks.map(({ kind, line }) => [kind, line]),
        [["sent", 17]]
      )
      assert.isTrue(strip.rows.at(-1)!.cells[1]!.isWrong)
    })
  )

  it.effect("gives concurrent requests a lane each, and opens at the write that replaced the other", () =>
    Effect.gen(function* () {
      const strip = yield* smallest("5b", fixture("5b-lost-update"), { "time-limit": "0.2" })
      assert.deepStrictEqual(
        strip.lanes.map(({ isStore }) => isStore),
        [false, true, false]
      )
      const { cells, words } = decisiveOf(strip)
      const [, written, , key, , replaced] = words
      assert.match(textOf(decisiveOf(strip)), /^n\d writes .* That replaces \[\d+\], which it has not read\.$/)
      assert.deepStrictEqual(heldIn(cells[1]!), [`key ${key}: ${replaced} → ${written}`])
      assert.include(heldIn(cells[0]!), "has read: empty")
      assert.include(heldIn(cells[2]!), "has read: empty")
    })
  )

  it.effect("opens at a read that returned an old value", () =>
    Effect.gen(function* () {
      const flags = { kv: "stale", nemesis: "", "time-limit": "0.1", operations: atOnce([1, "add", 2]) }
      const strip = yield* smallest("4", nodeOf("shared-total"), flags)
      assert.match(
        textOf(decisiveOf(strip)),
        /^n\d reads key "total": empty\. That is out of date: the latest write was 2\.$/
      )
    })
  )

  it.effect("says that a write changed nothing if an old value is read after it, and mixes up no keys", () =>
    Effect.gen(function* () {
      const flags = { seed: "13", nemesis: "", "time-limit": "0.1", operations: atOnce([1, "add", 2]) }
      const strip = yield* smallest("4", fixture("4-same-sync"), flags)
      const remarked = textsOf(strip).filter((text) => text.includes("changes nothing"))
      assert.lengthOf(remarked, 1)
      assert.match(remarked[0]!, /^n\d writes 1 to key "sync"\. The key already has that value, so this write changes/)
      assert.isUndefined(strip.rows.at(-1)!.cells[strip.lanes.findIndex(({ isStore }) => isStore)]!.brief)
    })
  )

  it.effect("marks a change in a store only at the step that made it", () =>
    Effect.gen(function* () {
      const flags = { seed: "2", nemesis: "", "time-limit": "0.1", operations: atOnce([0, "add", 2], [1, "add", 3]) }
      const { lanes, rows } = yield* smallest("4", fixture("4-random-sync"), flags)
      const store = lanes.findIndex(({ isStore }) => isStore)
      const changing = rows.filter(({ cells }) => cells[store]!.fields.some(Lanes.isChanged))
      assert.deepStrictEqual(new Set(changing.map(({ message }) => message!.type)), new Set(["write"]))
    })
  )

  it.effect("blames the final reads that disagree and not the write, and asks about the order of updates", () =>
    Effect.gen(function* () {
      const code = fixture("6b-resend")
      const scenario = { challenge: "6b", flags: { strict: "true", "time-limit": "1" } }
      const run = (yield* NodeRun.smallest({ scenario, program: programOf(code) }))!
      const wrong = run.data.strip!.rows.filter(({ cells }) => cells.some(({ isWrong }) => isWrong))
      assert.deepStrictEqual(
        wrong.map((row) => textOf(row).includes('"w"')),
        [false, false]
      )
      assert.match(adviceOn("6b", run, code), /^Each node keeps the update that reached it last\./)
    })
  )

  it.effect("opens at the message that changed nothing, and names its handler and the equal timestamp", () =>
    Effect.gen(function* () {
      const strip = yield* smallest("6b", fixture("6b-newest-wins"), { "time-limit": "1" })
      const { cells, marks, message } = decisiveOf(strip)
      assert.match(textOf(decisiveOf(strip)), /^n\d sends copy .*value.* The variables of n\d stay the same\.$/)
      assert.deepStrictEqual(
        marks.map(({ kind, line }) => [kind, line]),
        [
          ["sent", 24],
          ["handled", 30]
        ]
      )
      assert.match(heldIn(cells[message!.to]!).join(), new RegExp(`db\\[\\d+\\]\\.time = ${message!.known[0]}`))
    })
  )

  it.effect("opens at a refused cas whose request is answered without another attempt", () =>
    Effect.gen(function* () {
      const flags = { nemesis: "", "time-limit": "0.1", operations: atOnce([0, "add", 2], [1, "add", 3]) }
      const strip = yield* smallest("4", fixture("4-cas-ignored"), flags)
      assert.match(textOf(decisiveOf(strip)), /error 22.* Nothing is stored, and n\d does not try again\.$/)
    })
  )

  it.effect("opens at the retry that overwrote a newer value, not at the lost message that caused the retry", () =>
    Effect.gen(function* () {
      const { cells, message } = decisiveOf(yield* smallest("6b", fixture("6b-resend"), { "time-limit": "1" }))
      assert.isFalse(message!.isLost)
      assert.match(heldIn(cells[message!.to]!).join(), /registers\[\d+\] = \d+ → \d+/)
    })
  )

  it.effect("shows the timer that dropped a value, and each logged line in its step", () =>
    Effect.gen(function* () {
      const forgetful = nodeOf("remember").replace(
        "seen.add(message)",
        '$&\n  console.error("adding", message)\n  setTimeout(() => seen.clear(), 500)'
      )
      const strip = yield* smallest("3a", forgetful, { "time-limit": "1", operations: atOnce([0, "broadcast", 7]) })
      assert.strictEqual(textOf(decisiveOf(strip)), "n0 changes seen.")
      assert.deepStrictEqual(heldIn(decisiveOf(strip).cells[0]!), ["seen = {7} → {}"])
      assert.deepStrictEqual(
        strip.rows.map(({ cells }) => cells[0]!.logged),
        [["adding 7"], [], []]
      )
    })
  )
})

describe("a change of a variable", () => {
  it("is shown by its field, with the value that it replaced", () => {
    const [before, now] = [15, 16].map((value) => Values.fieldsOf({ db: { 11: { value, time: 1_700_000_600_030 } } }))
    assert.deepStrictEqual(Lanes.compared(now!, before!), [
      { name: "db[11].value", text: "16", before: "15" },
      { name: "db[11].time", text: "…600030" }
    ])
  })
})

describe("the strip of a whole run", () => {
  it.effect("follows a value through nine lanes, with one message for each node that learns it", () =>
    Effect.gen(function* () {
      const strip = (yield* whole("3b --strategy flood --node-count 9 --latency 10 --time-limit 1"))!
      assert.lengthOf(strip.lanes, 9)
      const between = strip.rows.filter(({ message }) => message !== undefined && message.from >= 0 && message.to >= 0)
      assert.deepStrictEqual(
        between.map(({ cells }) => cells.filter(({ isLit }) => isLit).length),
        [2, 3, 4, 5, 6, 7, 8, 9]
      )
      assert.isTrue(between.every(({ cells, message }) => cells[message!.from]!.isLit && cells[message!.to]!.isLit))
    })
  )

  it.effect("opens within the pinpointed stretch if it has a step there", () =>
    Effect.gen(function* () {
      const flags = { strategy: "flood", "node-count": "2", nemesis: "", interventions: "1 cut n0 n1, 3 heal" }
      const operations = JSON.stringify([{ time: 2e9, client: 0, f: "broadcast", value: 7 }])
      const plan = yield* planOf({ challenge: "3b", flags: { ...flags, "time-limit": "5", operations } })
      const record = yield* execute(plan)
      const opened = (from: number, to: number) => {
        const failure = { name: "lost", about: ["7"] }
        const pinpoint = { failure, verdict: "stretch", from, to, shares: [], text: [], events: [] } as const
        const summary = ReportPage.summary(reportOf(plan, record), { files: [], pinpoint })
        return textOf(decisiveOf(RunData.make(summary, { ...record, ...plan.options }).strip!))
      }
      assert.strictEqual(opened(2.9e9, 3.1e9), "The link works again.")
      // The decisive step is preferred within the stretch, and remains open if the stretch has no step.
      assert.match(opened(0, 4e9), /The message is lost\.$/)
      assert.match(opened(4e9, 4.1e9), /The message is lost\.$/)
    })
  )

  it.effect("shows the messages that first brought a value, however often it is sent later", () =>
    Effect.gen(function* () {
      const flags = { rate: "3", "time-limit": "7", latency: "100", network: "ideal", seed: "48" }
      const scenario = { challenge: "3b", flags: { ...flags, interventions: "3.45 cut n1 n2, 4.9 heal" } }
      const { rows } = (yield* NodeRun.run(scenario, programOf(nodeOf("gossip")))).data.strip!
      const learning = rows.slice(0, rows.findIndex(({ cells }) => cells.every(({ isLit }) => isLit)) + 1)
      assert.isAbove(learning.length, 4)
      // The link is down for 1.45 s, and the timer repeats every 0.5 s.
      assert.isBelow(Math.max(...learning.map(({ later = "0" }) => parseFloat(later))), 2)
    })
  )

  it.effect("is absent if a value passes more nodes than there is room for", () =>
    Effect.gen(function* () {
      assert.isUndefined(yield* whole("3b --strategy flood --node-count 12 --time-limit 0.5"))
    })
  )

  it.effect("shows the crash of a node that missed a message", () =>
    Effect.gen(function* () {
      const texts = textsOf(
        (yield* whole("3b --strategy flood --time-limit 5 --interventions '2 crash n1, 4 restart n1'"))!
      )
      assert.include(texts, "n1 crashes and loses its memory.")
      assert.match(texts.join("\n"), /^n\d sends tell .* to n1\. The message is lost\.$/m)
    })
  )

  it.effect("shows the crash before a wrong answer", () =>
    Effect.gen(function* () {
      const faults = "--nemesis '' --interventions '3 cut n0, 4 crash n0, 5 restart n0, 6 heal'"
      const strip = (yield* whole(`4 --strategy crdt --rate 5 --time-limit 10 --latency 100 ${faults}`))!
      assert.match(textsOf(strip).join("\n"), /n0 crashes[^]*n0 starts again[^]*value: \d+\. Expected \d+\.$/)
    })
  )

  it.effect("shows an answer that lacks the expected field as it is", () =>
    Effect.gen(function* () {
      const program = programOf(nodeOf("echo").replace("return { echo }", "return { text: echo }"))
      const { data } = yield* NodeRun.run({ challenge: "1", flags: { strict: "true", "time-limit": "0.5" } }, program)
      assert.match(textsOf(data.strip!).at(-1)!, /Answer: text: "Please echo \d+"\./)
    })
  )
})

describe("a failed run of a visitor's program", () => {
  it.effect("is explained by the error of the handler that its headline names, and repeated with that program", () =>
    Effect.gen(function* () {
      const code = fixture("3a-two-mistakes")
      const operations = JSON.stringify([
        { time: 0, client: 0, f: "read", value: null },
        { time: 1e8, client: 0, f: "broadcast", value: 1 }
      ])
      const run = yield* NodeRun.run({ challenge: "3a", flags: { operations, "time-limit": "1" } }, programOf(code))
      assert.strictEqual(run.conclusion.headline[0]!.text, "No broadcast succeeded.")
      assert.strictEqual(adviceOn("3a", run, code), "In line 9: TypeError: seen.push is not a function")
      assert.match(run.data.summary.again!, /^npx glomers test 3a --bin \.\/node\.mjs --simulated /)
    })
  )
})
