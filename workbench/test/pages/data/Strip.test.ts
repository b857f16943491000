import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { hintOf } from "../../support/explain/mistakes.ts"
import { adviceOn } from "../../../pages/apps/workshop/advice.ts"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import * as ReportPage from "../../../pages/data/ReportPage.ts"
import * as RunData from "../../../pages/data/RunData.ts"
import { make, type Row, type Strip } from "../../../pages/data/Strip.ts"
import { execute, reportOf } from "../../../plan/execute.ts"
import { type Flags, fromCommand } from "../../../plan/Scenario.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"
import { fixture, nodeOf, programOf } from "../../support/pages/programs.ts"
import { lineOf, linesOf } from "../../support/pages/data/lines.ts"

/** The smallest run in which a program fails, as the workshop shows it. */
const smallest = Effect.fnUntraced(function* (challenge: string, code: string, flags: Flags) {
  const scenario = { challenge, flags: { strict: "true", ...flags } }
  const run = (yield* NodeRun.smallest({ scenario, program: programOf(code) }))!
  const strip = run.data.strip!
  const headline = run.conclusion.headline.map(({ text }) => text).join(" ")
  return { ...run, strip, headline, lines: linesOf(strip), advice: adviceOn(challenge, run, code) }
})

/** The strip of a whole run of our own nodes. */
const whole = (command: string) =>
  Effect.map(NodeRun.run(fromCommand(`npx glomers test ${command}`)!), ({ data }) => data.strip)

type Operations = ReadonlyArray<readonly [client: number, f: string, value: unknown]>

/** Operations a millisecond apart, each by its own client. */
const script = (...all: Operations): string =>
  JSON.stringify(all.map(([client, f, value], index) => ({ time: index * 1e6, client, f, value })))

/** Operations that all begin at once, each by its own client. */
const atOnce = (...all: Operations): string => script(...all).replaceAll(/"time":\d+/g, '"time":0')

const decisiveOf = ({ decisive, rows }: Strip): Row => rows[decisive]!
const heldIn = ({ variables }: Row) => variables.map(({ name, node, text }) => `${node}.${name} = ${text}`)

describe("the strip of the smallest run", () => {
  it.effect("has the steps and facts that the terminal prints, and the headline of the run that it draws", () =>
    Effect.gen(function* () {
      const operations = JSON.stringify([0, 1e8].map((time, value) => ({ time, client: 0, f: "broadcast", value })))
      const flags = { nemesis: "", "time-limit": "1", interventions: "0 cut n0 n4, 0.05 heal", operations }
      const { advice, data, headline, lines, strip } = yield* smallest("3c", fixture("ack-clears-outbox"), flags)
      const { facts, steps, title } = Finding.first(data.summary)!.explanation!
      assert.deepStrictEqual([strip.title, strip.facts, strip.rows.length], [title, facts, steps.length])
      steps.forEach((step, index) => assert.deepInclude(strip.rows[index], step))

      assert.match(title, /^The smallest run that fails like this has 2 nodes/)
      assert.deepStrictEqual([headline, strip.lanes], ["One knows. One doesn’t.", ["n0", "n4"]])
      assert.deepStrictEqual(strip.ending, { value: "0", had: ["n0"], lacked: ["n4"] })
      assert.include(lines, "n4 → n0 got 1; n0.outbox.n4: [0, 1] → []")
      // This node acknowledges and resends.
      assert.notMatch(advice, /acknowledg|again|resend/)
    })
  )

  it.effect("draws a message that arrived again and again without effect, and calls none in flight lost", () =>
    Effect.gen(function* () {
      const flags = { nemesis: "", "time-limit": "1", operations: script([0, "add", 3], [1, "add", 3]) }
      const { advice, conclusion, lines, strip } = yield* smallest("4", fixture("takes-greatest-total"), flags)
      assert.match(lines.join("\n"), /^n1 → n0 total 3; ↻ the same \d\d more times/m)
      assert.notMatch([conclusion.lead, advice, ...lines, ...strip.facts].join(), /lost|lose|did not arrive/i)
    })
  )

  it.effect("of a record that a node appends twice shows both messages that append it", () =>
    Effect.gen(function* () {
      const flags = { seed: "1", "time-limit": "0.1", operations: script([1, "send", [["send", "9", 1]]]) }
      const { advice, headline, lines } = yield* smallest("5b", fixture("appends-twice"), flags)
      assert.strictEqual(headline, "A record appears twice.")
      assert.match(lines.join("\n"), /n1\.logs\[9\] = \[1\]\n.*n1\.logs\[9\]: \[1\] → \[1, 1\]/)
      assert.notInclude(advice, "different orders")
    })
  )

  it.effect("names the log in each pill", () =>
    Effect.gen(function* () {
      const operations = atOnce([0, "send", [["send", "9", 1]]], [1, "send", [["send", "9", 2]]])
      const { strip } = yield* smallest("5b", fixture("all-nodes-assign-offsets"), {
        "time-limit": "0.1",
        latency: "5",
        operations
      })
      const changes = strip.rows.flatMap((row) => row.changes).filter(({ name }) => name.startsWith("logs"))
      assert.isNotEmpty(changes)
      changes.forEach(({ text }) => assert.match(text, /^logs\[9\]/))
    })
  )

  it.effect(
    "of a single node names the overlap of its requests, and gives no hint, since the handlers may have taken turns",
    () =>
      Effect.gen(function* () {
        const operations = script([0, "txn", [["w", 8, 14]]], [1, "txn", [["r", 9, null]]])
        const code = fixture("stores-old-snapshot")
        const { data, strip } = yield* smallest("6a", code, { "time-limit": "0.1", operations })
        assert.match(strip.facts.join(), /overlap on n0/)
        assert.isUndefined(hintOf(Finding.first(data.summary)!))
      })
  )

  it.effect("shows a crash, asks about it, and lights a node only while a variable has the value", () =>
    Effect.gen(function* () {
      const faults = { nemesis: "", interventions: "0.5 crash n1, 0.7 restart n1" }
      const flags = { ...faults, "node-count": "2", "time-limit": "1", operations: script([0, "broadcast", 53]) }
      const { advice, strip } = yield* smallest("3c", fixture("forgets-neighbours"), flags)
      const crash = strip.rows.findIndex(({ event }) => event?.kind === "crash")
      assert.include(strip.rows[crash - 1]!.holders, "n1")
      assert.deepStrictEqual(strip.rows[crash]!.down, ["n1"])
      assert.deepStrictEqual([strip.rows.at(-1)!.down, strip.rows.at(-1)!.holders], [[], strip.ending!.had])
      const restart = strip.rows.findIndex(({ event }) => event?.kind === "restart")
      assert.match(advice, new RegExp(`^The restart of step ${restart + 1} erased`))
    })
  )

  it.effect.each(["4611686018427387905", "1.0"])("shows messages whose ids and fields hold the number %s", (number) =>
    Effect.gen(function* () {
      const code = fixture("drops-values-of-peers")
        .replace(`"type":"tell",`, `"type":"tell","time":${number},`)
        .replaceAll("${process.argv[2]}", number)
      const flags = { "node-count": "2", "time-limit": "1", operations: atOnce([0, "broadcast", 7]) }
      assert.include((yield* smallest("3b", code, flags)).lines.join("\n"), `time=${number}`)
    })
  )

  it.effect("shows the message that repeats without end, and calls no message in flight lost", () =>
    Effect.gen(function* () {
      const scenario = { challenge: "3b", flags: { "node-count": "1", operations: atOnce([0, "broadcast", 7]) } }
      const { conclusion, data } = yield* NodeRun.run(scenario, programOf(fixture("forwards-to-itself")))
      assert.include(conclusion.lead, `were the same: n0 sent itself {"type":"broadcast","message":7}.`)
      assert.match(lineOf(decisiveOf(data.strip!)), /^n0 → n0 broadcast 7.*↻ the same \d+ more times/)
      assert.notMatch(linesOf(data.strip).join(), /lost/i)
    })
  )

  it.effect("opens at the lost message, with both attempts, the variables of both nodes and the sending line", () =>
    Effect.gen(function* () {
      const faults = { nemesis: "", interventions: "0 cut n0 n1" }
      const flags = { ...faults, "node-count": "2", "time-limit": "5", operations: atOnce([0, "broadcast", 7]) }
      const { strip } = yield* smallest("3c", fixture("retries-once"), flags)
      const row = decisiveOf(strip)
      assert.match(lineOf(row), /^n0 → n1 gossip 7; LOST: the link is cut; ↻ the same once more/)
      assert.deepStrictEqual(heldIn(row), ["n0.seen = {7}", "n1.seen = {}"])
      assert.deepStrictEqual(row.holders, ["n0"])
      assert.deepInclude(row.cut, ["n0", "n1"])
      assert.isEmpty(strip.rows.at(-1)!.cut)
      assert.deepStrictEqual(
        row.marks.map(({ kind, line }) => [kind, line]),
        [["sent", 17]]
      )
    })
  )

  it.effect("draws the store, and opens at the write that replaced another", () =>
    Effect.gen(function* () {
      const { strip } = yield* smallest("5b", fixture("overwrites-log"), { "time-limit": "0.2" })
      assert.strictEqual(strip.lanes[1], "lin-kv")
      assert.match(lineOf(decisiveOf(strip)), /^n\d → lin-kv write .*; lin-kv\..*: \[\d+\] → \[\d+\]/)
    })
  )

  it.effect("opens at a read that returned an old value", () =>
    Effect.gen(function* () {
      const flags = { kv: "stale", nemesis: "", "time-limit": "0.1", operations: atOnce([1, "add", 2]) }
      const { strip } = yield* smallest("4", nodeOf("shared-total"), flags)
      assert.match(lineOf(decisiveOf(strip)), /^n\d → seq-kv read "total" .*OUT OF DATE: the store has 2$/)
    })
  )

  it.effect(
    "says that a write of the value that the key has changes nothing, and shows the old value that is read after it",
    () =>
      Effect.gen(function* () {
        const flags = { seed: "26", nemesis: "", "time-limit": "0.1", operations: atOnce([1, "add", 2]) }
        const { lines } = yield* smallest("4", fixture("syncs-with-same-value"), flags)
        assert.match(lines.join("\n"), /^n\d → seq-kv write key="sync" value=1 ⇒ ok\W+NO CHANGE: .*$[^]*OUT OF DATE/m)
      })
  )

  it.effect("quotes the handler of the additions at a wrong read, since the read itself may be right", () =>
    Effect.gen(function* () {
      const code = [
        'import { Node } from "./maelstrom.mjs"',
        "const node = new Node()",
        "let total = 0",
        'node.on("add", (src, { delta }) => { total = delta })',
        'node.on("read", () => ({ value: total }))',
        "node.run()"
      ].join("\n")
      const { strip } = yield* smallest("4", code, { "node-count": "1", "time-limit": "1" })
      const { isWrong, marks } = decisiveOf(strip)
      assert.isTrue(isWrong)
      const handlers = marks.filter(({ kind }) => kind === "handled")
      assert.deepStrictEqual(
        handlers.map(({ source }) => /"(\w+)"/.exec(source)![1]),
        ["add", "read"]
      )
      assert.match(handlers[0]!.note, /^n0 handled the add of step \d here$/)
      assert.strictEqual(handlers[1]!.note, "n0 handles the read here")
    })
  )

  it.effect("marks a change in a store only at the step that made it", () =>
    Effect.gen(function* () {
      const flags = { seed: "2", nemesis: "", "time-limit": "0.1", operations: atOnce([0, "add", 2], [1, "add", 3]) }
      const { strip } = yield* smallest("4", fixture("overwrites-total"), flags)
      const changing = strip.rows.filter(({ changes }) => changes.some(({ node }) => node === "seq-kv"))
      assert.deepStrictEqual(new Set(changing.map(({ message }) => message!.type)), new Set(["write"]))
    })
  )

  it.effect("blames the final reads that disagree and not the write, and shows the retry that overwrote a value", () =>
    Effect.gen(function* () {
      const { advice, lines, strip } = yield* smallest("6b", fixture("resends-without-versions"), { "time-limit": "1" })
      const wrong = strip.rows.filter(({ isWrong }) => isWrong)
      assert.deepStrictEqual(
        wrong.map(({ text }) => text.includes('"w"')),
        [false, false]
      )
      assert.match(lines.join("\n"), /^n\d → n\d .*registers\[\d+\]: \d+ → \d+/m)
      assert.match(advice, /^In general, .*order of arrival/)
    })
  )

  it.effect("marks the sender and the handler of a message that changed nothing, and names key and variable", () =>
    Effect.gen(function* () {
      const { lines, strip } = yield* smallest("6b", fixture("ties-between-nodes"), { "time-limit": "1" })
      const row = strip.rows.findLast(
        (each) => each.message?.type === "copy" && each.message.fate === "arrived" && each.changes.length === 0
      )!
      assert.deepStrictEqual(
        row.marks.map(({ kind, line }) => [kind, line]),
        [
          ["sent", 24],
          ["handled", 30]
        ]
      )
      const [time] = /\d{10,}/.exec(row.text)!
      assert.match(heldIn(row).join("\n"), new RegExp(`^${row.node}\\.db = .*time: ${time}`, "m"))
      assert.match(lines.join(), /n\d\.db\[\d+\]/)
    })
  )

  it.effect("shows a refused cas whose request is answered without another attempt", () =>
    Effect.gen(function* () {
      const flags = { nemesis: "", "time-limit": "0.1", operations: atOnce([0, "add", 2], [1, "add", 3]) }
      const { lines } = yield* smallest("4", fixture("ignores-failed-cas"), flags)
      assert.match(lines.join("\n"), /^(n\d) → lin-kv cas .*error 22.*\n(.*\n)?\1 → c add_ok/m)
    })
  )

  it.effect("shows the timer that dropped a value, and each logged line in its step", () =>
    Effect.gen(function* () {
      const forgetful = nodeOf("remember").replace(
        "seen.add(message)",
        '$&\n  console.error("adding", message)\n  setTimeout(() => seen.clear(), 500)'
      )
      const flags = { "time-limit": "1", operations: atOnce([0, "broadcast", 7]) }
      const { lines, strip } = yield* smallest("3a", forgetful, flags)
      assert.strictEqual(lines[1], "n0 wakes up; n0.seen: {7} → {}")
      assert.deepStrictEqual(
        strip.rows.map(({ holders, logged }) => [holders, logged.map(({ text }) => text)]),
        [
          [["n0"], ["adding 7"]],
          [[], []],
          [[], []]
        ]
      )
    })
  )
})

describe("the strip of a whole run", () => {
  it.effect("has a lane for each of nine nodes that its headline counts", () =>
    Effect.gen(function* () {
      const strip = (yield* whole("3b --strategy flood --node-count 9 --latency 10 --time-limit 2"))!
      assert.lengthOf(strip.lanes, 9)
      assert.deepStrictEqual(strip.ending!.had, strip.lanes)
      assert.match(linesOf(strip).join("\n"), /^c → n\d broadcast (\d+)[^]*^n\d → n\d tell \[\1\][^]*^c → n\d read/m)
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
        return lineOf(decisiveOf(RunData.make(summary, { ...record, ...plan.options }).strip!))
      }
      assert.strictEqual(opened(2.9e9, 3.1e9), "the network heals")
      // The decisive step is preferred within the stretch, and remains open if the stretch has no step.
      assert.include(opened(0, 4e9), "LOST")
      assert.include(opened(4e9, 4.1e9), "LOST")
    })
  )

  it.effect("gives way to the picture of a valid cluster that has more nodes than there is room for", () =>
    Effect.gen(function* () {
      assert.isUndefined(yield* whole("3b --strategy flood --node-count 12 --time-limit 0.5"))
    })
  )

  it.effect("shows the crash of a node that missed a message", () =>
    Effect.gen(function* () {
      const lines = linesOf(
        yield* whole("3b --strategy flood --time-limit 5 --interventions '2 crash n1, 4 restart n1'")
      )
      assert.include(lines, "n1 crashes")
      assert.match(lines.join("\n"), /^n\d → n1 tell .*LOST: n1 is down/m)
    })
  )

  it.effect("shows the crash before a wrong answer", () =>
    Effect.gen(function* () {
      const faults = "--nemesis '' --interventions '3 cut n0, 4 crash n0, 5 restart n0, 6 heal'"
      const strip = yield* whole(`4 --strategy crdt --rate 5 --time-limit 10 --latency 100 ${faults}`)
      assert.match(linesOf(strip).join("\n"), /n0 crashes[^]*n0 starts again[^]*WRONG: Expected \d+\.$/)
    })
  )

  it.effect("shows an answer that lacks the expected field as it is", () =>
    Effect.gen(function* () {
      const program = programOf(nodeOf("echo").replace("return { echo }", "return { text: echo }"))
      const { data } = yield* NodeRun.run({ challenge: "1", flags: { strict: "true", "time-limit": "0.5" } }, program)
      assert.match(linesOf(data.strip).at(-1)!, /⇒ text="Please echo \d+"/)
    })
  )
})

describe("the variables of a strip", () => {
  it("do not go back at a step that was complete before the step above it", () => {
    const step = { time: 0, node: "n0", text: "", changes: [], logged: [], notes: [], repeats: 0, isWrong: false }
    const steps = [9, 5].map((position) => Object.assign({ position }, step))
    const explanation = { title: "", start: [], steps, decisive: 0, leftOut: 0, facts: [], hints: [] }
    const turns = [1, 8].map((position) => ({
      node: "n0",
      position,
      timeNanos: 0,
      logged: [],
      variables: { position }
    }))
    const { rows } = make(
      { name: "lost", message: "", operations: [], count: 1, messages: [], messagesLeftOut: 0, explanation },
      { nodes: ["n0"], watch: { turns, sentFrom: new Map(), sources: new Map() } }
    )!
    assert.deepStrictEqual(rows.map(heldIn), [["n0.position = 8"], ["n0.position = 8"]])
  })
})

describe("a failed run of a visitor's program", () => {
  it.effect("is explained by the error of the handler that its headline names, and repeated with that program", () =>
    Effect.gen(function* () {
      const code = fixture("misspells-names")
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
