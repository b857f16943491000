import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { inFlight, type PageData } from "../../../pages/data/PageData.ts"
import * as RunData from "../../../pages/data/RunData.ts"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import { fromCommand } from "../../../plan/Scenario.ts"
import * as Conclusion from "../../../pages/data/Conclusion.ts"
import * as KeyFigures from "../../../pages/data/KeyFigures.ts"
import * as Series from "../../../pages/data/Series.ts"
import { fixture, nodeOf, programOf } from "../../support/pages/programs.ts"
import { lineOf, linesOf } from "../../support/pages/data/lines.ts"

const stepsIn = ({ strip }: PageData) => (strip?.rows ?? []).map((row) => ({ isBad: row.isWrong, text: lineOf(row) }))

/** The steps of a run of our own nodes. */
const stepsOf = (command: string) =>
  Effect.map(NodeRun.run(fromCommand(`npx glomers test ${command}`)!), ({ data }) => linesOf(data.strip))

/** The conclusion of a strict test whose nodes run this JavaScript. */
const tell = Effect.fnUntraced(function* (challenge: string, seconds: number, program: string) {
  const flags = { strict: "true", "time-limit": String(seconds) }
  const { data, conclusion } = yield* NodeRun.run({ challenge, flags }, programOf(program))
  return { ...conclusion, steps: stepsIn(data) }
})

describe("the conclusion of a run", () => {
  it.effect("of a counter shows in the store how one addition overwrites another", () =>
    Effect.gen(function* () {
      const { headline, steps } = yield* tell("4", 5, nodeOf("shared-total").replaceAll("seq-kv", "lin-kv"))
      assert.strictEqual(headline[0]!.text, "The total is wrong.")
      const writes = steps.flatMap(({ text }) => /^(n\d) → lin-kv write key="total" value=(\d+)/.exec(text) ?? [])
      const [, first, , , second] = writes
      assert.isDefined(second)
      assert.notStrictEqual(first, second)
      assert.match(steps.at(-1)!.text, /WRONG: Expected \d+\.$/)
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
      assert.include(lead, "answered n0 with an old value")
      const [, from, to] = /cas key="total" from=(\d+) to=(\d+)/.exec(steps.map(({ text }) => text).join()) ?? []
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
      assert.match(steps.map(({ text }) => text).join("\n"), /^n\d → n\d plus \d; LOST/m)
    })
  )

  it.effect("names the requests that never succeed while others do", () =>
    Effect.gen(function* () {
      const program = nodeOf("remember").replace("seen.add(message)", "$&\n  return new Promise(() => {})")
      const { conclusion } = yield* NodeRun.run({ challenge: "3a", flags: { "time-limit": "1" } }, programOf(program))
      assert.deepStrictEqual(conclusion.headline, [{ text: "No broadcast succeeded.", isBad: true }])
    })
  )

  it.effect("of a value that all nodes lack does not read like the verdict unknown", () =>
    Effect.gen(function* () {
      const { headline } = yield* tell("3b", 0.5, nodeOf("remember").replace("seen.add(message)", ""))
      assert.deepStrictEqual(headline, [{ text: "No node has the value.", isBad: true }])
    })
  )

  it.effect("says that a value reached all nodes, however late", () =>
    Effect.gen(function* () {
      const patient = nodeOf("hub").replace("}, 300)", "}, 1500)")
      const { headline } = yield* tell("3e", 3, patient)
      assert.deepStrictEqual(
        headline.map(({ text }) => text),
        ["All 25 know.", "Too late."]
      )
    })
  )

  it.effect("of a counter names the surplus of a total", () =>
    Effect.gen(function* () {
      const add = JSON.stringify([{ time: 0, client: 0, f: "add", value: 4 }])
      const flags = `--nemesis '' --interventions 'lose n1 n0 1' --operations '${add}'`
      const steps = yield* stepsOf(`4 --strategy shared-cas ${flags}`)
      assert.match(steps.at(-1)!, /8; WRONG: Expected 4\.$/)
    })
  )

  it.effect("of a message that no reader gets names the crash in which it was lost", () =>
    Effect.gen(function* () {
      const steps = yield* stepsOf("5c --strategy replicated --nemesis crash --seed 10")
      assert.include(steps, "n1 crashes")
    })
  )

  it.effect("of a log ends with the poll that skipped a record", () =>
    Effect.gen(function* () {
      const forgetful = nodeOf("log").replace("return { msgs }", "for (const key in msgs) msgs[key].splice(1, 1)\n  $&")
      const { headline, steps } = yield* tell("5a", 0.5, forgetful)
      assert.strictEqual(headline[0]!.text, "A record was passed over.")
      assert.match(steps.at(-1)!.text, /poll .* ⇒ .*WRONG: It skips offset \d+\.$/)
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
      assert.strictEqual(headline[0]!.text, "One offset, several records.")
      assert.notMatch(steps[0]!.text, /committed/)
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
    "names the problem with a malformed answer, regardless of its consequences: $answer",
    ({ answer, missing, ...test }) =>
      Effect.gen(function* () {
        const handler = `node.on("${test.type}", () => (${answer}))\n\nnode.run()`
        const { headline, lead, steps } = yield* tell(test.challenge, 0.5, nodeOf("log").replace("node.run()", handler))
        assert.strictEqual(headline[0]!.text, "The client cannot read the answer.")
        assert.match(lead, missing)
        assert.isTrue(steps.at(-1)!.isBad)
      })
  )

  it.effect("of a commit that a node forgot ends with the answer that lacks it", () =>
    Effect.gen(function* () {
      const { steps } = yield* tell("5a", 1, nodeOf("log").replace(/committed\[key\] = .*/, ""))
      assert.match(steps.at(-1)!.text, /list_committed_offsets.* ⇒ \{\}/)
    })
  )

  it.effect("shows the node that lacks the value, though another one was asked later", () =>
    Effect.gen(function* () {
      const steps = yield* stepsOf("3b --strategy flood --time-limit 3 --loss 0.05")
      assert.match(steps.join("\n"), /WRONG: \d+ is missing\.$/m)
    })
  )

  it.effect("shows the error that a client got for a value, not an acknowledgement", () =>
    Effect.gen(function* () {
      const handler = `node.on("broadcast", async (src, { message }) => {
  seen.add(message)
  await node.call("n0", { type: "never" }, 10)
})
node.on("never", () => new Promise(() => {}))
node.run()`
      const { steps } = yield* tell("3b", 0.5, nodeOf("remember").replace("node.run()", handler))
      assert.match(steps.map(({ text }) => text).join(), /error 0 "no reply from n0 within 10 ms"/)
    })
  )

  it.effect("of a key-value store shows how a write went from node to node", () =>
    Effect.gen(function* () {
      const program = fixture("reads-old-replica")
      // With four clients, most writes go to n2, which passes them on.
      const flags = { "time-limit": "5", nemesis: "clock", concurrency: "4" }
      const { data, conclusion } = yield* NodeRun.run({ challenge: "lin-kv", flags }, programOf(program))
      assert.strictEqual(conclusion.headline[0]!.text, "One answer fits nowhere.")
      const steps = stepsIn(data).map(({ text }) => text.replaceAll(/\bn\d/g, "n").replaceAll(/\d/g, "0"))
      for (const sender of ["c → n write", "n → n write", "n → n copy"]) {
        assert.include(steps.join("\n"), `${sender} key=0 value=0`)
      }
      assert.include(steps.join("\n"), "c → n read 0")
    })
  )

  it.effect("of transactions shows both answers that cannot be right together", () =>
    Effect.gen(function* () {
      const flags = { strategy: "no-replication", "consistency-models": "serializable", "time-limit": "1" }
      const { data } = yield* NodeRun.run({ challenge: "6c", flags })
      const { headline, lead } = Conclusion.make(data)
      assert.strictEqual(headline[0]!.text, "Both cannot be right.")
      const wrong = stepsIn(data).filter(({ isBad }) => isBad)
      assert.strictEqual(wrong.length, 2)
      // Named as in the sentence above them.
      const named = wrong.map(({ text }) => / (T\d): /.exec(text)?.[1])
      assert.sameMembers(named, ["T1", "T2"])
      assert.match(lead, /^T1 read key .* before T2/)
    })
  )

  it.effect.each([
    { challenge: "3b", flags: { loss: "0.2" }, shown: /every number reached every node, though \d+ of \d+ messages/ },
    { challenge: "4", flags: {}, shown: /in the end every node had all additions/ },
    { challenge: "5b", flags: {}, shown: /every record kept its offset/ },
    { challenge: "6b", flags: {}, shown: /no transaction saw what it must not see/ }
  ])("that is valid says what was shown: $challenge", ({ challenge, flags, shown }) =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run({ challenge, flags: { "time-limit": "2", ...flags } })
      const { isValid, lead } = Conclusion.make(data)
      assert.isTrue(isValid)
      assert.match(lead, shown)
      assert.isAbove(stepsIn(data).length, 1)
    })
  )

  it.effect("counts lost messages as a share of those between servers", () =>
    Effect.gen(function* () {
      // One value is sent on one link and lost. All other messages are those of clients.
      const operations = JSON.stringify([{ time: 0, client: 0, f: "broadcast", value: 7 }])
      const flags = {
        strategy: "flood",
        "node-count": "2",
        "time-limit": "1",
        interventions: "lose n0 n1 1",
        operations
      }
      const { data } = yield* NodeRun.run({ challenge: "3b", flags })
      assert.deepInclude(KeyFigures.make(data), {
        value: "1",
        of: "of 1",
        meaning: "messages between servers were lost"
      })
    })
  )

  it.effect("that serves as an example shows the answer to each request", () =>
    Effect.gen(function* () {
      const program = fixture("asks-store-for-each-record")
      const { steps } = yield* tell("5c", 3, program)
      const count = (pattern: RegExp) => steps.filter(({ text }) => pattern.test(text)).length
      assert.isAtLeast(count(/^c → /), 2)
      assert.strictEqual(count(/^c → .* ⇒ |^n\d → c /), count(/^c → /))
    })
  )

  it("of a test that failed with an error is that error", () => {
    const lead = "AssertionError: expected 1 to equal 2"
    const summary = { title: "", settings: [], verdict: "failed", isValid: false, error: lead, files: [] }
    const run = { history: [], journal: [], originNanos: 0, logs: {}, nodeCount: 2, concurrency: 2 }
    const data = RunData.make({ ...summary, figures: [], anomalies: [], warnings: [] }, run)
    assert.strictEqual(Conclusion.make(data).lead, lead)
  })

  it.effect("that is valid although nodes lack a value says so", () =>
    Effect.gen(function* () {
      // The value misses only n2, and the last read is at another node.
      const operations = JSON.stringify([{ time: 0, client: 0, f: "broadcast", value: 7 }])
      const flags = { strategy: "flood", "time-limit": "1", interventions: "lose n1 n2 1", operations }
      const { conclusion, data } = yield* NodeRun.run({ challenge: "3b", flags })
      assert.isTrue(data.summary.isValid)
      assert.strictEqual(conclusion.headline[0]!.text, "Valid, with a warning.")
      assert.isTrue(conclusion.headline.some(({ isBad }) => isBad))
      assert.match(conclusion.lead, / Here, only --strict fails the run for that\.$/)
    })
  )

  it.effect("without faults counts no message as lost, though some are in flight at the end", () =>
    Effect.gen(function* () {
      const flags = { latency: "500", "time-limit": "1" }
      const { conclusion, data } = yield* NodeRun.run({ challenge: "3b", flags }, programOf(nodeOf("gossip")))
      assert.include(data.messages.took, inFlight)
      assert.strictEqual(conclusion.lead, "The checker agrees: every number reached every node.")
      assert.notMatch(JSON.stringify(KeyFigures.make(data)), /lost|arrive/)
      assert.match(Series.all(data, 1e7)[2]!.description, / 0 were lost\.$/)
    })
  )

  it.effect("within limits gives only its own figures, and is ranked among results that keep the limits", () =>
    Effect.gen(function* () {
      const { conclusion, data } = yield* NodeRun.run({ challenge: "3d", flags: { "time-limit": "1" } })
      assert.match(conclusion.lead, /^The checker agrees: [^.]*\. Your score: .* of 30 messages .* of 400 ms\.$/)
      const latencies = data.summary.plane!.published.map(({ latency }) => latency)
      assert.include(latencies, 84)
      assert.isBelow(Math.max(...latencies), 400)
    })
  )
})
