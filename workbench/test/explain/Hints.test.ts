import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Cause from "../../checkers/findings/Cause.ts"
import type { Description } from "../../checkers/findings/Description.ts"
import { kinds } from "../../checkers/findings/kinds.ts"
import type { Anomaly } from "../../checkers/Verdict.ts"
import * as Hints from "../../explain/Hints.ts"
import { index } from "../../explain/IndexedRun.ts"
import * as Proof from "../../explain/Proof.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import { causes } from "../support/explain/sampleCauses.ts"
import { conditionOf, explain, offered, type Settings } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"

const cuts: Settings = { nemesis: ["partition"] }
const crashes: Settings = { nemesis: ["crash"], nodeCount: 1 }
const alone: Settings = { nodeCount: 1, rate: 200, latency: "5 millis" }
const slow: Settings = { nodeCount: 2, latency: "60 millis" }
const rare: Settings = { nodeCount: 1, rate: 8, timeLimit: "3 seconds", recovery: "3 seconds" }
const total: Settings = { availability: "total" }

/** A mistake, the anomaly that it causes, the condition of its hint, and the hints that would point away from it. */
const cases: ReadonlyArray<
  readonly [string, WorkloadName, Settings, string, string | undefined, ReadonlyArray<string>]
> = [
  ["sends-once", "broadcast", { ...cuts, nodeCount: 2 }, "lost", "lost", ["arrived", "unsent", "forgotten"]],
  [
    "tells-only-neighbours",
    "broadcast",
    { nodeCount: 5, concurrency: 5 },
    "lost",
    "unsent",
    ["arrived", "lost", "skipped"]
  ],
  ["clears-batch-late", "broadcast", slow, "lost", "skipped", ["unsent", "lost"]],
  ["ignores-news", "broadcast", {}, "lost", "arrived", ["lost", "unsent", "unanswered"]],
  ["keeps-values", "broadcast", crashes, "lost", "forgotten", ["unread", "unsent"]],
  ["never-reads", "broadcast", {}, "never-succeeded", "unanswered", []],
  ["adds-alone", "g-counter", {}, "final-read-unacceptable", "unsent", ["surplus"]],
  [
    "takes-greatest-total",
    "g-counter",
    { latency: "200 millis" },
    "final-read-unacceptable",
    "shortfall",
    ["surplus", "lost"]
  ],
  ["repeats-delta", "g-counter", slow, "final-read-unacceptable", "surplus", ["shortfall", "unsent"]],
  ["overwrites-total", "g-counter", slow, "final-read-unacceptable", "blind-write", ["shortfall"]],
  ["ignores-failed-cas", "g-counter", slow, "final-read-unacceptable", "shortfall", []],
  ["stops-at-error", "g-counter", rare, "final-read-unacceptable", "stopped-timer", ["shortfall", "unsent"]],
  ["drops-at-error", "g-counter", rare, "final-read-unacceptable", "shortfall", []],
  ["repeats-send", "kafka", slow, "duplicate", "repeated", ["rewound"]],
  ["repeats-send", "kafka", slow, "int-poll-skip", "repeated", ["ordered"]],
  ["renumbers-polls", "kafka", { ...alone, timeLimit: "3 seconds" }, "duplicate", "rewound", ["repeated"]],
  ["skips-first-record", "kafka", alone, "lost-write", "ordered", []],
  ["appends-alone", "kafka", {}, "inconsistent-offsets", "apart", ["rewound"]],
  ["takes-offset-early-in-store", "kafka", alone, "inconsistent-offsets", "interleaved", ["apart"]],
  ["answers-zero-in-turn", "kafka", alone, "inconsistent-offsets", undefined, ["interleaved", "apart"]],
  ["mixes-logs", "kafka", alone, "garbage-read", "misplaced", []],
  ["asks-n0-for-ids", "unique-ids", { ...cuts, ...total }, "unavailable", "cutOff", []],
  ["refuses-odd-ids", "unique-ids", { ...cuts, ...total }, "unavailable", undefined, ["cutOff"]],
  ["counts-alone", "unique-ids", {}, "duplicated", "always", ["rounded"]],
  ["copies-without-versions", "txn-rw-register", { ...slow, rate: 200 }, "final-reads-disagree", "arrived", ["lost"]],
  ["answers-from-copy", "lin-kv", { ...cuts, rate: 100, seed: "0" }, "nonlinearizable", "unaware", []]
]

const scripted = ["misplaced", "unaware", "lowered"]

describe("the hint for a run that was not shrunk", () => {
  it.effect.each(
    cases.map(([mistake, workload, settings, name, given, absent]) => ({
      mistake,
      workload,
      settings,
      name,
      given,
      absent
    }))
  )("is $given for $name of a node that $mistake", ({ absent, given, mistake, name, settings, workload }) =>
    Effect.gen(function* () {
      const { all } = yield* explain(mistake, workload, settings)
      const evidence = all.find((each) => each.name === name)
      assert.isDefined(evidence, all.map((each) => each.name).join())
      assert.includeMembers(Object.keys(offered(evidence!)), [...absent])
      assert.strictEqual(conditionOf(evidence!), given)
    })
  )

  it("is not about another log for a record that no log was sent", () => {
    const { call, explain } = script("kafka")
    const poll = call(0, { type: "poll", offsets: { a: 0 } }, [["poll"]], { msgs: { a: [[0, 9]] } })
    const finding = {
      kind: "garbage-record",
      key: "a",
      value: 9,
      process: 0,
      entry: poll.index,
      alike: undefined
    } as const
    assert.isUndefined(conditionOf(explain(finding, [poll])))
  })

  it("is not about an old answer if the node that answered had got the write", () => {
    const { call, explain } = script("lin-kv")
    const write = call(0, { type: "write", key: 0, value: 1 }, [0, 1], {})
    const read = call(0, { type: "read", key: 0 }, [0, null], { value: 2 }, [0, 2])
    const facts = { key: 0, f: "read", value: 2, isRefused: false, held: [[1]], before: 1, isShort: false }
    assert.isUndefined(conditionOf(explain({ kind: "nonlinearizable", entry: read.index, ...facts }, [write, read])))
  })

  it.each([
    { commits: [5], listed: undefined, given: "always" },
    { commits: [2, 5], listed: 2, given: "always" },
    { commits: [5, 2], listed: undefined, given: "always" },
    { commits: [5, 2], listed: 2, given: "lowered" }
  ])("is $given if a node lists $listed after the commits $commits", ({ commits, given, listed }) => {
    const { call, explain } = script("kafka")
    const calls = commits.map((offset) => call(0, { type: "commit_offsets", offsets: { a: offset } }, null, {}))
    const list = call(0, { type: "list_committed_offsets", keys: ["a"] }, null, { offsets: { a: listed } })
    const commit = calls[commits.indexOf(5)]!
    const facts = { key: "a", committed: "5", listed: listed?.toString(), since: commit.index, entry: list.index }
    const evidence = explain({ kind: "lost-commit", node: "n0", acknowledger: "n0", ...facts }, [commit, list])
    assert.strictEqual(conditionOf(evidence), given)
    assert.strictEqual(offered(evidence)[given]![0]!.includes("a lower one"), given === "lowered")
  })

  it("has, for each condition, a case in which it is absent", () => {
    const all = [Hints.general, ...Object.values<Description>(kinds).map(({ questions = {} }) => questions)]
    const absent = ["always", ...scripted, ...cases.flatMap((each) => each[5])]
    assert.sameMembers([...new Set(absent)], [...new Set(all.flatMap(Object.keys))])
  })
})

const anomalyOf = (kind: string, cause?: Cause.Proved) =>
  ({
    name: kind,
    message: "",
    operations: [],
    finding: { kind, expected: [[0, 0]] },
    ...(cause && { cause })
  }) as unknown as Anomaly

describe("a hint that needs no fact about messages", () => {
  const run = index({ workload: workloads.echo, history: [], nodeCount: 1, concurrency: 1 })
  const certain = Object.entries<Description>(kinds).flatMap(([kind, { questions }]) =>
    questions?.always === undefined ? [] : { kind, hints: questions.always }
  )
  const all = [...certain.map(({ kind }) => anomalyOf(kind)), anomalyOf("duplicate")]
  const hintsOf = (anomaly: Anomaly) => Hints.find(run, anomaly, all, Proof.make(run, anomaly, true), [])

  it.each(certain)(
    "is given for $kind, and for no anomaly of the same run that does not offer it",
    ({ hints, kind }) => {
      assert.deepStrictEqual(hintsOf(anomalyOf(kind)), hints)
      for (const [other, { questions }] of Object.entries<Description>(kinds)) {
        assert.strictEqual(hintsOf(anomalyOf(other)).includes(hints[0]!), questions?.always === hints, other)
      }
    }
  )

  it.each(causes.filter((cause) => Cause.questions(cause).length > 0))(
    "is given only with its cause, $kind",
    (cause) => {
      assert.deepStrictEqual(hintsOf(anomalyOf("lost", cause)), Cause.questions(cause))
      assert.isEmpty(hintsOf(anomalyOf("lost")))
      const alike = causes.filter((other) => hintsOf(anomalyOf("lost", other))[0] === Cause.questions(cause)[0])
      const expected = cause.kind.endsWith("-write") ? causes.filter(({ kind }) => kind.endsWith("-write")) : [cause]
      assert.deepStrictEqual(alike, expected)
    }
  )
})
