import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import * as RunData from "../../../pages/report/RunData.ts"
import * as NodeRun from "../../../pages/workshop/NodeRun.ts"
import { fromCommand } from "../../../runner/Scenario.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { TurningPoint } from "../../../runner/TurningPoint.ts"
import * as Outcome from "../../../pages/story/Outcome.ts"

const source = (path: string) => readFileSync(join(import.meta.dirname, "../../..", path), "utf8")

/** The story of a run of our own nodes. */
const storyOf = Effect.fnUntraced(function* (command: string) {
  const { data } = yield* NodeRun.run(fromCommand(`npx glomers test ${command}`)!)
  return Outcome.make(data).story!
})

const stepsOf = (command: string) => Effect.map(storyOf(command), ({ steps }) => steps.map(({ text }) => text))

/** The outcome of a strict test whose nodes run this JavaScript. */
const tell = Effect.fnUntraced(function* (challenge: string, seconds: number, program: string) {
  const files = { "node.mjs": program, "maelstrom.mjs": source("cli/init/templates/js/maelstrom.mjs") }
  const flags = { strict: "true", "time-limit": String(seconds) }
  const { outcome } = yield* NodeRun.run({ challenge, flags }, { files })
  return { ...outcome, steps: outcome.story!.steps }
})

const nodeOf = (name: string) => source(`pages/workshop/nodes/${name}.mjs`)

describe("the story of a run", () => {
  it.effect("of a counter shows in the store how one addition overwrites another", () =>
    Effect.gen(function* () {
      const { headline, steps } = yield* tell("4", 5, nodeOf("shared-total").replaceAll("seq-kv", "lin-kv"))
      assert.strictEqual(headline[0]!.text, "The total is wrong.")
      const writes = steps.flatMap(({ text }) => /^(n\d) writes “total” = (\d+) at lin-kv\.$/.exec(text) ?? [])
      const [, first, , , second] = writes
      assert.isDefined(second)
      assert.notStrictEqual(first, second)
      assert.match(steps.at(-1)!.text, /^n\d says \d+\. \d+ is right\.$/)
      assert.isTrue(steps.at(-1)!.isBad)
    })
  )

  it.effect("of a counter whose store answered with an old value shows what changed it, not an addition of 0", () =>
    Effect.gen(function* () {
      const add = `
  for (;;) {
    const from = await total()
    const to = from + delta
    try {
      await node.call("seq-kv", { type: "cas", key: "total", from, to, create_if_not_exists: true })
      return
    } catch {}
  }
})

node.on("read"`
      const program = nodeOf("shared-total").replace(/\n  const value = \(await[^]*?node\.on\("read"/, () => add)
      const { lead, steps } = yield* tell("4", 10, program)
      assert.include(lead, "answered n2 with an old value")
      const [, from, to] = /^n\d asks seq-kv to change “total” from (\d+) to (\d+)\.$/.exec(steps[0]!.text) ?? []
      assert.isBelow(Number(from), Number(to))
    })
  )

  it.effect("of a counter shows the messages that were lost", () =>
    Effect.gen(function* () {
      const once = `
let total = 0
node.on("add", (src, { delta }) => {
  total += delta
  node.ids.forEach((to) => to === node.id || node.send(to, { type: "plus", delta }))
})
node.on("plus", (src, { delta }) => {
  total += delta
})
node.on("read", () => ({ value: total }))

node.run()`
      const { steps } = yield* tell(
        "4",
        10,
        nodeOf("own-totals").replace(/const totals[^]*/, () => once)
      )
      assert.match(steps[1]!.text, /^n\d sends n\d “plus” {"delta":\d}\. The message is lost\.$/)
    })
  )

  it.effect("names the requests that never succeed, where others do", () =>
    Effect.gen(function* () {
      const program = nodeOf("remember").replace("seen.add(message)", "$&\n  return new Promise(() => {})")
      const files = { "node.mjs": program, "maelstrom.mjs": source("cli/init/templates/js/maelstrom.mjs") }
      const { outcome } = yield* NodeRun.run({ challenge: "3a", flags: { "time-limit": "1" } }, { files })
      assert.deepStrictEqual(outcome.headline, [{ text: "No broadcast succeeded.", isBad: true }])
    })
  )

  it.effect("begins with the moment at which the run went wrong, if that makes it shorter", () =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run(
        fromCommand("npx glomers test 3b --strategy flood --nemesis crash --nemesis-interval 3 --time-limit 10")!
      )
      const whole = Outcome.make(data).story!
      const message = { id: 0, src: NodeId.make("c1"), dest: NodeId.make("n1"), body: { type: "read" } }
      const told = (from: number, to: number) => {
        const pinpoint: TurningPoint = {
          failure: { name: "lost", about: [whole.value!] },
          verdict: "stretch",
          from,
          to,
          shares: [],
          causes: [{ kind: "asked", transfer: { sent: from, message } }],
          text: ["The run went wrong between two moments.", "n1 was asked to read."],
          events: []
        }
        return Outcome.make({ ...data, summary: { ...data.summary, pinpoint } }).story!
      }
      assert.deepStrictEqual(told(0, 1e6), whole)
      const restarted = data.faults.find(({ name, nodes }) => name === "crash" && nodes.includes("n1"))!.to!
      const { since, steps } = told(restarted + 1e9, restarted + 2e9)
      assert.deepStrictEqual(
        steps.map(({ text }) => text),
        ["n1 was asked to read.", whole.steps.at(-1)!.text]
      )
      assert.deepStrictEqual(since, Object.fromEntries(Object.keys(whole.since).map((node) => [node, 0])))
    })
  )

  it.effect("tells that a value reached all nodes, however late", () =>
    Effect.gen(function* () {
      const patient = nodeOf("hub").replace("}, 300)", "}, 1500)")
      const { headline } = yield* tell("3e", 3, patient)
      assert.deepStrictEqual(
        headline.map(({ text }) => text),
        ["All 25 know.", "Too late."]
      )
    })
  )

  it.effect("of a counter names the addition that a node forgot, and its crash", () =>
    Effect.gen(function* () {
      const faults = "--nemesis '' --interventions '3 cut n0, 4 crash n0, 5 restart n0, 6 heal'"
      const { changes, gaps, steps } = yield* storyOf(
        `4 --strategy crdt --rate 5 --time-limit 10 --latency 100 ${faults}`
      )
      const texts = steps.map(({ text }) => text)
      assert.deepStrictEqual(texts, [
        "A client adds 2 at n0.",
        "n0 says yes: now it must not be lost.",
        "n0 crashes.",
        "n0 starts again.",
        "A client asks n0 for the total.",
        "n0 says 32. The 2 is missing."
      ])
      // Their numbers are beside the gaps of the axis, which would cover them.
      const marks = changes.map(({ from, to }) => (from + to) / 2)
      assert.isTrue(marks.every((mark) => gaps.every(({ from, to }) => mark < from - 0.2 || mark > to + 0.2)))
    })
  )

  it.effect("of a counter names what a total has too much", () =>
    Effect.gen(function* () {
      const add = JSON.stringify([{ time: 0, client: 0, f: "add", value: 4 }])
      const flags = `--nemesis '' --interventions 'lose n1 n0 1' --operations '${add}'`
      const steps = yield* stepsOf(`4 --strategy shared-cas ${flags}`)
      assert.strictEqual(steps.at(-1), "n0 says 8. That is 4 too much.")
    })
  )

  it.effect("of a message that no reader gets names the crash in which it was lost", () =>
    Effect.gen(function* () {
      const steps = yield* stepsOf("5c --strategy replicated --nemesis crash --seed 10")
      assert.strictEqual(steps.at(-1), "n1 crashes. No reader ever gets it.")
    })
  )

  it.effect("of 25 nodes takes five sentences", () =>
    Effect.gen(function* () {
      const steps = yield* stepsOf("3b --strategy flood --node-count 25 --latency 100 --time-limit 3")
      assert.strictEqual(steps.length, 5)
      assert.deepStrictEqual(steps.slice(2, 4), ["0.5 s later 15 of 25 know.", "0.9 s later all 25 know."])
    })
  )

  it.effect("of a log ends with the poll that passed over a record", () =>
    Effect.gen(function* () {
      const forgetful = nodeOf("log").replace("return { msgs }", "for (const key in msgs) msgs[key].splice(1, 1)\n  $&")
      const { headline, steps } = yield* tell("5a", 0.5, forgetful)
      assert.strictEqual(headline[0]!.text, "A message was passed over.")
      assert.match(steps.at(-1)!.text, /^n0 answers: log \d+ has .* It passes over offset \d+\.$/)
    })
  )

  it.effect("of a log that nodes copied in another order has no requests about commits", () =>
    Effect.gen(function* () {
      const copied = nodeOf("log").replace(
        "logs[key] ??= []",
        `logs[key] ??= []
  node.ids.forEach((to) => to === node.id || node.send(to, { type: "copy", key, msg }))`
      )
      const copy = 'node.on("copy", (src, { key, msg }) => { (logs[key] ??= []).push(msg) })\nnode.run()'
      const { headline, steps } = yield* tell("5b", 1, copied.replace("node.run()", copy))
      assert.strictEqual(headline[0]!.text, "The order has changed.")
      assert.notMatch(steps[0]!.text, /how far the logs were read/)
    })
  )

  it.effect.each([
    {
      challenge: "5a",
      type: "poll",
      answer: "{ msgs: { 8: [1, 2] } }",
      missing: /msgs\.8\[0\] is 1, expected an offset/
    },
    { challenge: "6a", type: "txn", answer: "{ txn: [null, 3] }", missing: /txn\[0\] is null, expected / }
  ])(
    "names what is wrong with the form of an answer, whatever follows from it: $answer",
    ({ answer, missing, ...test }) =>
      Effect.gen(function* () {
        const handler = `node.on("${test.type}", () => (${answer}))\n\nnode.run()`
        const { headline, lead, steps } = yield* tell(test.challenge, 0.5, nodeOf("log").replace("node.run()", handler))
        assert.strictEqual(headline[0]!.text, "The client cannot read the answer.")
        assert.match(lead, missing)
        assert.match(steps.at(-1)!.text, /^n0 answers /)
      })
  )

  it.effect("shows an answer that lacks the expected field as it is", () =>
    Effect.gen(function* () {
      const echo = yield* tell("1", 0.5, nodeOf("echo").replace("return { echo }", "return { text: echo }"))
      assert.match(echo.steps.at(-1)!.text, /^n0 answers {"text":"Please echo \d+"}\.$/)
      assert.match(echo.lead, /^A reply of n0 to echo is malformed: echo_ok of n0: echo is missing/)

      const read = yield* tell("3a", 0.5, nodeOf("remember").replace("messages:", "numbers:"))
      assert.deepStrictEqual(
        read.steps.map(({ text }) => text.replace(/\[.*\]/, "[]")),
        ["A client asks n0 for its numbers.", 'n0 says {"numbers":[]}.']
      )
    })
  )

  it.effect("names a node once that tells several others, one after the other", () =>
    Effect.gen(function* () {
      const handler = `node.on("broadcast", async (src, { message }) => {
  seen.add(message)
  for (const id of node.ids) {
    if (id !== node.id) await node.call(id, { type: "news", message })
  }
})
node.on("news", (src, { message }) => { seen.add(message) })
node.run()`
      const { steps } = yield* tell("3b", 0.5, nodeOf("remember").replace("node.run()", handler))
      assert.match(steps[1]!.text, /^(n\d) tells n\d, n\d, n\d and n\d\.$/)
    })
  )

  it.effect("of a commit that a node forgot ends with the answer that lacks it", () =>
    Effect.gen(function* () {
      const { steps } = yield* tell("5a", 1, nodeOf("log").replace(/committed\[key\] = .*/, ""))
      assert.match(steps.at(-1)!.text, /^n0 knows nothing of log \d+\.$/)
    })
  )

  it.effect("ends with the node that lacks the value, though another one was asked later", () =>
    Effect.gen(function* () {
      const steps = yield* stepsOf("3b --strategy flood --time-limit 3 --loss 0.05")
      assert.match(steps.at(-1)!, /^In the end n\d is asked for its numbers\. The \d+ is missing\.$/)
    })
  )

  it.effect("shows the error that a client got for a value, and not a yes", () =>
    Effect.gen(function* () {
      const handler = `node.on("broadcast", async (src, { message }) => {
  seen.add(message)
  await node.call("n0", { type: "never" }, 10)
})
node.on("never", () => new Promise(() => {}))
node.run()`
      const { steps } = yield* tell("3b", 0.5, nodeOf("remember").replace("node.run()", handler))
      assert.match(steps[1]!.text, /^n\d answers with an error: no reply from n0 within 10 ms\.$/)
    })
  )

  it.effect("of a key-value store shows how a write went from node to node", () =>
    Effect.gen(function* () {
      const program = readFileSync(join(import.meta.dirname, "../../fixtures/explain/old-copy.mjs"), "utf8")
      const files = {
        "node.mjs": program.replace(/"\S*maelstrom.mjs"/, '"./maelstrom.mjs"'),
        "maelstrom.mjs": source("cli/init/templates/js/maelstrom.mjs")
      }
      // With four clients, most writes go to n2, which passes them on.
      const flags = { "time-limit": "5", nemesis: "clock", concurrency: "4" }
      const { headline, story } = (yield* NodeRun.run({ challenge: "lin-kv", flags }, { files })).outcome
      assert.strictEqual(headline[0]!.text, "One answer fits nowhere.")
      const steps = story!.steps.map(({ text }) => text.replaceAll(/\bn\d/g, "n").replaceAll(/\d/g, "0"))
      assert.includeMembers(steps, [
        "A client writes 0 = 0 at n.",
        'n sends n “write” {"key":0,"value":0}.',
        "A client reads 0 at n.",
        'n sends n “copy” {"key":0,"value":0}.'
      ])
      const between = story!.arrows.filter(({ dest, src }) => [dest, src].every((name) => story!.nodes.includes(name)))
      assert.isNotEmpty(between)
    })
  )

  it.effect("of transactions shows both answers that cannot be right together", () =>
    Effect.gen(function* () {
      const flags = { strategy: "no-replication", "consistency-models": "serializable", "time-limit": "1" }
      const { data } = yield* NodeRun.run({ challenge: "6c", flags })
      const { headline, lead, story } = Outcome.make(data)
      assert.strictEqual(headline[0]!.text, "Both cannot be right.")
      const wrong = story!.steps.filter(({ isBad }) => isBad)
      assert.strictEqual(wrong.length, 2)
      // Named as in the sentence above them.
      const named = wrong.map(({ text }) => /^n\d answers (T\d): /.exec(text)?.[1])
      assert.sameMembers(named, ["T1", "T2"])
      assert.match(lead, /^T1 read key .* before T2/)
    })
  )

  it.effect("tells of the crash of a node that missed a message", () =>
    Effect.gen(function* () {
      const flags = { strategy: "flood", "time-limit": "10", interventions: "2 crash n1, 4 restart n1" }
      const { data } = yield* NodeRun.run({ challenge: "3b", flags })
      const texts = Outcome.make(data).story!.steps.map(({ text }) => text)
      assert.include(texts, "n1 crashes.")
      assert.isTrue(texts.some((text) => /^n\d tells .*n1.*, but the messages? (is|are) lost\.$/.test(text)))
    })
  )

  it.effect.each([
    { challenge: "3b", flags: { loss: "0.2" }, shown: /every number reached every node, though \d+ of \d+ messages/ },
    { challenge: "4", flags: {}, shown: /in the end every node had all additions/ },
    { challenge: "5b", flags: {}, shown: /every message kept its offset/ },
    { challenge: "6b", flags: {}, shown: /no transaction saw what it must not see/ }
  ])("that is valid says what was shown: $challenge", ({ challenge, flags, shown }) =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run({ challenge, flags: { "time-limit": "2", ...flags } })
      const { isValid, lead, story } = Outcome.make(data)
      assert.isTrue(isValid)
      assert.match(lead, shown)
      assert.isAbove(story!.steps.length, 3)
    })
  )

  it.effect("that is an example has the answer to each request", () =>
    Effect.gen(function* () {
      const program = readFileSync(join(import.meta.dirname, "../../fixtures/workshop/5c-store.mjs"), "utf8")
      const { steps } = yield* tell("5c", 3, program)
      assert.deepStrictEqual(
        steps.map(({ text }) => text.split(" ")[0]!.replace(/\d/, "")),
        ["A", "n", "A", "n"]
      )
    })
  )

  it("of a test that failed by itself is its error", () => {
    const lead = "AssertionError: expected 1 to equal 2"
    const summary = { title: "", settings: [], verdict: "failed", isValid: false, error: lead, files: [] }
    const run = { history: [], journal: [], originNanos: 0, logs: {}, nodeCount: 2, concurrency: 2 }
    const data = RunData.make({ ...summary, figures: [], anomalies: [], warnings: [] }, run)
    assert.strictEqual(Outcome.make(data).lead, lead)
  })

  it.effect("that Maelstrom accepts although nodes lack a value says so", () =>
    Effect.gen(function* () {
      const flags = { strategy: "flood", loss: "0.02", rate: "3", "time-limit": "5" }
      for (let seed = 1; ; seed++) {
        const { data } = yield* NodeRun.run({ challenge: "3b", flags: { ...flags, seed: String(seed) } })
        if (data.summary.isValid && data.summary.warnings.length > 0) {
          const { headline, lead } = Outcome.make(data)
          assert.isTrue(headline.some(({ isBad }) => isBad))
          assert.match(lead, /Maelstrom accepts that; --strict does not\.$/)
          return
        }
      }
    })
  )
})
