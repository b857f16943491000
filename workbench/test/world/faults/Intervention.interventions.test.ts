import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Schema } from "effect"
import { challenge3b } from "../../../../src/challenges/3-broadcast/challenge.ts"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import { execute, reportOf } from "../../../plan/execute.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"
import * as Intervention from "../../../world/faults/Intervention.ts"
import * as FaultsInForce from "../../../record/FaultsInForce.ts"
import { lineOf } from "../../../record/Journal.ts"
import * as InProcessTest from "../../../run/InProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { workloads } from "../../../workloads/Workloads.ts"

const options = TestOptions.make({
  nodeCount: 5,
  rate: 10,
  timeLimit: "6 seconds",
  latency: "50 millis",
  latencyDist: "uniform",
  network: "ideal",
  recovery: "1 second"
})

const { layer } = challenge3b.strategies["flood"]!

const run = Effect.fnUntraced(function* (interventions: string, settings: Partial<TestOptions.TestOptions> = {}) {
  const parsed = Option.getOrThrow(Intervention.parseAll(interventions))
  const all = { ...options, ...settings, ...(parsed.length > 0 && { interventions: parsed }) }
  const record = yield* InProcessTest.run(layer, workloads.broadcast, all)
  return {
    ...record,
    result: judge("broadcast", all, record),
    lines: record.journal.map(lineOf(record.originNanos))
  }
})

const nemesisOf = ({ history }: Effect.Success<ReturnType<typeof run>>) =>
  history.filter(({ process }) => process === "nemesis").map(({ f, value }) => [f, value])

describe("an intervention", () => {
  it("is parsed back from its printed form", () => {
    const text =
      "2.5 cut n0 n1, 2.500001 cut n3, 3 heal, 4 crash n2, 5 restart n2, 6 pause n1, 7 resume n1, 8 drop n0 n1, " +
      "lose n0 n1 4, delay n0 n1 5 250, repeat n0 n1 5 2.5, lose lin-kv n0 cas_ok, delay n0 n1 tell 2 250, repeat n0 n1 tell 2"
    assert.strictEqual(Intervention.printAll(Option.getOrThrow(Intervention.parseAll(text))), text)
    for (const wrong of [
      "cut n0 n1",
      "1 cut",
      "1 crash",
      "1 crash n0 n1",
      "1 burn n0",
      "lose n0 n1",
      "lose n0 n1 0",
      "lose n0 n1 1 2",
      "delay n0 n1 1",
      "delay n0 n1 tell",
      "lose n0 n1 tell 0",
      "lose n0 n1 tell 1 2",
      "lose n0 n1 -1",
      "1 drop n0",
      "x"
    ]) {
      assert.isTrue(Option.isNone(Intervention.parseAll(`1 heal, ${wrong}`)), wrong)
    }
    const codec = Schema.toCodecJson(Intervention.Intervention)
    assert.strictEqual(Schema.encodeSync(codec)(Schema.decodeUnknownSync(codec)("3 heal n0")), "3 heal n0")
  })

  it.effect("changes no byte of the run before it", () =>
    Effect.gen(function* () {
      const settings = { nemesis: ["partition", "pause"], nemesisInterval: options.recovery } as const
      const before = yield* run("", settings)
      for (const seconds of [0.7, 2.25, 4.8]) {
        for (const what of ["cut n0", "crash n1", "pause n2"]) {
          const after = yield* run(`${seconds} ${what}, 5.9 heal`, settings)
          const past = (lines: ReadonlyArray<string>) =>
            lines.filter((line) => (JSON.parse(line) as { time: number }).time < seconds * 1e9)
          assert.isAbove(past(before.lines).length, 20)
          assert.deepStrictEqual(past(after.lines), past(before.lines))
          assert.notDeepEqual(after.lines, before.lines)
          assert.deepStrictEqual(
            after.history.filter(({ time }) => time < seconds * 1e9),
            before.history.filter(({ time }) => time < seconds * 1e9)
          )
        }
      }
    })
  )

  it.effect("cuts one link until it is healed, and explains the losses on that link", () =>
    Effect.gen(function* () {
      const record = yield* run("1 cut n0 n1, 2 cut n3, 3 heal n1 n0, 4 heal")
      assert.deepStrictEqual(
        FaultsInForce.make(record.history)({ from: 0, to: Number.POSITIVE_INFINITY, nodes: new Set() }).map(
          ({ description, from, to }) => [description, from / 1e9, to! / 1e9]
        ),
        [
          ["n0 was cut off from n1", 1, 2],
          ["n0 was cut off from n1 and n3; n1 was cut off from n3; n3 was cut off from n2 and n4", 2, 3],
          ["n3 was cut off from n0, n1, n2 and n4", 3, 4]
        ]
      )
      const arrived = new Set(record.journal.filter(({ event }) => event === "recv").map(({ message }) => message.id))
      const seconds = (nanos: number) => (nanos - record.originNanos) / 1e9
      const lost = record.journal.filter(({ event, message }) => event === "send" && !arrived.has(message.id))
      assert.isAbove(lost.length, 5)
      const cause = FaultsInForce.culprits(record.history)
      for (const { message, timeNanos } of lost) {
        assert.isTrue(seconds(timeNanos) > 0.8 && seconds(timeNanos) < 4)
        assert.match(cause(message.src, message.dest, timeNanos - record.originNanos)!.description, /cut off/)
      }
      assert.isFalse(record.result.valid)
    })
  )

  it.effect("loses one message and no other", () =>
    Effect.gen(function* () {
      const before = yield* run("")
      const { history, journal, originNanos } = yield* run("lose n0 n1 3")
      const arrived = new Set(journal.filter(({ event }) => event === "recv").map(({ message }) => message.id))
      const lost = journal.filter(({ event, message }) => event === "send" && !arrived.has(message.id))
      const third = before.journal.filter(
        ({ event, message: { dest, src } }) => event === "send" && src === "n0" && dest === "n1"
      )[2]!
      assert.deepStrictEqual(
        lost.map(({ message, timeNanos }) => [message.id, timeNanos]),
        [[third.message.id, third.timeNanos]]
      )
      assert.strictEqual(
        FaultsInForce.culprits(history)("n0", "n1", third.timeNanos - originNanos)?.description,
        "one message from n0 to n1 was chosen to be lost"
      )
      assert.isUndefined(FaultsInForce.culprits(history)("n0", "n1", third.timeNanos - originNanos + 1e6))
    })
  )

  it.effect("delays and duplicates single messages", () =>
    Effect.gen(function* () {
      const { journal } = yield* run("delay n0 n1 3 123, repeat n0 n1 3 456.5")
      const ofLink = journal.filter(({ message: { dest, src } }) => src === "n0" && dest === "n1")
      const { message, timeNanos } = ofLink.filter(({ event }) => event === "send")[2]!
      const received = ofLink.filter((entry) => entry.event === "recv" && entry.message.id === message.id)
      assert.deepStrictEqual(
        received.map((entry) => (entry.timeNanos - timeNanos) / 1e6),
        [123, 456.5]
      )
    })
  )

  it.effect("counts only the messages of its type, even in a search, and is reported if it meets none", () =>
    Effect.gen(function* () {
      const interventions =
        "lose seq-kv n0 cas_ok 2, delay seq-kv n0 cas_ok 3 40, repeat seq-kv n0 cas_ok 5, lose n0 n1 typo"
      const plan = yield* planOf({ challenge: "4", flags: { interventions, "time-limit": "1" } }, undefined, true)
      const record = yield* execute(plan)
      const replies = record.journal.filter(({ message }) => message.dest === "n0" && message.body.type === "cas_ok")
      const millis = Array.from(Map.groupBy(replies, ({ message }) => message.id).values(), ([sent, ...arrivals]) =>
        arrivals.map(({ timeNanos }) => Math.round((timeNanos - sent!.timeNanos) / 1e6))
      )
      assert.deepStrictEqual(millis.slice(0, 3), [[0, 5], [], [40]])
      assert.deepStrictEqual(
        reportOf(plan, record).idleFaults?.filter((name) => name !== "partition"),
        ["lose n0 n1 typo"]
      )
    })
  )

  it.effect.each([
    ["3 crash n0", ["3 crash n0"]],
    ["1 cut n0 n1, 3 cut n1 n2", ["3 cut n1 n2"]],
    ["1 skew n0 5, 3 correct n0", ["3 correct n0"]],
    ["1 crash seq-kv, 1 pause seq-kv", ["1 crash seq-kv", "1 pause seq-kv"]],
    ["1 restart n0, 1 heal", ["1 restart n0", "1 heal"]],
    ["0.5 crash n0, 1 crash-for-good n0", ["1 crash-for-good n0"]],
    ["0.5 crash n0, 1 pause n0", ["pause-n0"]],
    ["0 cut n0 seq-kv, 0.2 heal, 0.4 crash n0, 0.6 restart n0, 1 skew n1 5, 1.2 correct n1, 1.4 pause n2", []]
  ] as const)("is reported if it changes nothing in a run of two seconds: %s", ([interventions, idle]) =>
    Effect.gen(function* () {
      const plan = yield* planOf({ challenge: "4", flags: { interventions, nemesis: "", "time-limit": "2" } })
      assert.deepStrictEqual(reportOf(plan, yield* execute(plan)).idleFaults, idle)
    })
  )

  it.effect("drops messages in one direction only", () =>
    Effect.gen(function* () {
      const { history } = yield* run("1 drop n0 n1, 2 heal")
      assert.deepStrictEqual(
        FaultsInForce.make(history)({ from: 0, to: Number.POSITIVE_INFINITY, nodes: new Set() }).map(
          ({ description }) => description
        ),
        ["n1 was deaf to n0"]
      )
    })
  )

  it.effect("restores its targets at the end, and skips nodes that are already down", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(nemesisOf(yield* run("1 crash n0, 2 pause n0, 3 resume n0, 4 restart n0, 5 pause n1")), [
        ["start-crash-n0", "n0"],
        ["start-crash-n0", ["crashed", ["n0"]]],
        ["start-pause-n0", "n0"],
        ["start-pause-n0", ["paused", []]],
        ["stop-crash-n0", null],
        ["stop-crash-n0", ["restarted", ["n0"]]],
        ["start-pause-n1", "n1"],
        ["start-pause-n1", ["paused", ["n1"]]],
        ["stop-pause-n1", null],
        ["stop-pause-n1", ["resumed", ["n1"]]]
      ])
      const all = yield* run("1 crash n0", {
        nemesis: ["pause"],
        nemesisTargets: ["all"],
        nemesisInterval: options.timeLimit
      })
      assert.deepInclude(nemesisOf(all), ["start-crash-n0", ["crashed", []]])
    })
  )

  it.effect("restores a node that is not ready when the main phase ends", () =>
    Effect.gen(function* () {
      const slow: NodeLayer = Layer.unwrap(Effect.delay(Effect.succeed(layer), "1 second"))
      const interventions = Option.getOrThrow(Intervention.parseAll("4 crash n1, 5.5 restart n1"))
      const { history } = yield* InProcessTest.run(slow, workloads.broadcast, { ...options, interventions })
      const final = history.slice(history.findLastIndex(({ process }) => process === "nemesis"))
      assert.deepStrictEqual([...new Set(final.map(({ type }) => type))].toSorted(), ["info", "invoke", "ok"])
    })
  )
})
