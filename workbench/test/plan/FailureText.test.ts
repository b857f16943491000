import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Finding from "../../checkers/findings/Finding.ts"
import { reportOf } from "../../plan/execute.ts"
import { details } from "../../plan/FailureText.ts"
import { mainProblem } from "../../plan/TestReport.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { explain } from "../support/explain/mistakes.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

/** The report and its lines for a history of two nodes whose entries are a second apart. */
const judged = (workload: "kafka" | "lin-kv" | "unique-ids", strict: boolean, ...entries: ReadonlyArray<TinyEntry>) => {
  const options = TestOptions.make({ nodeCount: 2, concurrency: 2, seed: "1" })
  const plan = { challenge: null, workload, nodes: { kind: "layer", strategy: "x" }, options, limits: null, strict }
  const report = reportOf(plan as never, { history: tinyHistory(...entries), journal: [], originNanos: 0, logs: {} })
  return { report, lines: details(report).split("\n") }
}

const during = (...entries: ReadonlyArray<TinyEntry>): ReadonlyArray<TinyEntry> => [
  ["nemesis", "info", "start-partition"],
  ["nemesis", "info", "start-partition", ["isolated", { n0: ["n1"] }]],
  ...entries,
  ["nemesis", "info", "stop-partition"],
  ["nemesis", "info", "stop-partition", "network-healed"]
]

const failed = (
  process: number,
  f: string,
  value: unknown,
  error: unknown = "net-timeout"
): ReadonlyArray<TinyEntry> => [
  [process, "invoke", f, value],
  [process, error === "net-timeout" ? "info" : "fail", f, value, { error }]
]

describe("an invalid run", () => {
  const untested = during(...failed(1, "cas", [0, [1, 2]], ["temporarily-unavailable", "busy"]))

  it.each([
    { name: "nonlinearizable", strict: false, entries: [...ok(0, "write", [0, 1]), ...ok(1, "read", [0, 2])] },
    {
      name: "never-succeeded: No write",
      strict: false,
      entries: [0, 1].flatMap((n) => failed(n, "write", [0, 1], ["not-supported", ""]))
    },
    {
      name: "unknown-outcome",
      strict: true,
      entries: [...ok(0, "write", [0, 1]), ...[0, 2].flatMap((n) => failed(n, "write", [0, 1]))]
    }
  ])("leads with $name, and not with the cas that a fault left untested", ({ entries, name, strict }) => {
    const { lines, report } = judged("lin-kv", strict, ...entries, ...untested)
    assert.match(lines[0]!, /: invalid$/)
    assert.isTrue(lines[1]!.startsWith(`  ${name}`), lines[1])
    assert.notInclude(`${mainProblem(report)!.message}`, "not tested")
  })

  it.effect("states a cause once, although several problems have it", () =>
    Effect.gen(function* () {
      const settings = { nodeCount: 2, concurrency: 4, rate: 100, latency: "10 millis", seed: "0" } as const
      const { all } = yield* explain("overwrites-log", "kafka", settings)
      const cause = Finding.explanation(all[0]!)!
      const anomalies = all.filter((each) => Finding.explanation(each) === cause)
      assert.isAbove(anomalies.length, 1)
      const text = details({ ...judged("unique-ids", false).report, valid: false, anomalies, warnings: [] })
      anomalies.forEach(({ name }) => assert.include(text, `  ${name}: `))
      assert.lengthOf(text.split(cause), 2)
    })
  )
})

describe("a limit whose figure a run lacks", () => {
  const limits = [
    { id: "serverMessagesPerOperation", limit: 30, measured: 40, ok: false },
    { id: "medianLatencyMillis", limit: 400, ok: false }
  ] as const
  const exceeded = "  limit: server messages per operation is 40, expected below 30."
  const lacking = "  limit: median latency (ms) could not be measured, expected below 400."
  const linesOf = (second: number) => {
    const { report } = judged("unique-ids", false, ...ok(0, "generate", 1), ...ok(1, "generate", second))
    return details({ ...report, valid: false, limits }).split("\n")
  }

  it("follows the problems, while an exceeded limit precedes them", () => {
    const lines = linesOf(1)
    assert.deepStrictEqual([lines[1], lines.at(-1)], [exceeded, lacking])
    assert.match(lines[2]!, /^ {2}duplicated/)
  })

  it("is shown if the run has no problem", () => assert.deepStrictEqual(linesOf(2).slice(1), [exceeded, lacking]))
})

describe("a kind of request that is never answered again", () => {
  const answered = [...ok(0, "generate", 1), ...ok(1, "generate", 2)]
  const open = [0, 2].flatMap((process) => failed(process, "generate", null))
  const note = "  note: No generate was answered from 1 s to the end at n0: 2 timed out."

  it("is only a remark if a fault excuses every request", () => {
    const { lines, report } = judged("unique-ids", true, ...answered, ...during(...open))
    assert.deepStrictEqual([report.valid, lines.slice(1)], [true, [note]])
  })

  it("is no remark if a later request was answered", () =>
    assert.deepStrictEqual(judged("unique-ids", true, ...answered, ...during(...open, ...ok(4, "generate", 3))).lines, [
      ""
    ]))

  it.each([true, false])("fails only a strict test if a request was sent before the fault: strict %s", (strict) => {
    const writes = [0, 2, 4].map((process) => failed(process, "write", [0, 1]))
    const { lines, report } = judged(
      "lin-kv",
      strict,
      ...ok(0, "write", [0, 1]),
      ...writes[0]!,
      ...during(...writes.slice(1).flat())
    )
    assert.strictEqual(report.valid, !strict)
    assert.include(lines, "  note: No write was answered from 1 s to the end at n0: 3 timed out.")
  })
})

describe("the warnings of a valid run", () => {
  it("say that Maelstrom can fail a refused commit, and not that it accepts them", () => {
    const poll = ok(0, "poll", [["poll", {}]])
    const refused = failed(0, "poll", [["poll"]], ["precondition-failed", "another commit came first"])
    const [title, heading, warning] = judged("kafka", false, ...poll, ...refused, ...poll).lines
    assert.include(title, ": valid")
    assert.strictEqual(heading, "  Warnings (only --strict fails on them):")
    assert.match(warning!, /^ +warning: refused: .*commit_offsets.* Maelstrom can fail the run with poll-skip\.$/)
  })

  it("count a commit that was refused at once only once", () => {
    const poll = ok(0, "poll", [["poll", {}]])
    const refused = failed(0, "poll", [["poll"]], ["precondition-failed", "another commit came first"])
    const history = tinyHistory(...poll, ...refused).map((each) => Object.assign(each, { time: 2e9 + each.index }))
    const options = TestOptions.make({ nodeCount: 1, concurrency: 1 })
    assert.lengthOf(judge("kafka", options, { history, journal: [], originNanos: 0, logs: {} }).warnings, 1)
  })
})
