import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { ok, type TinyEntry, tinyHistory } from "../../support/record/tinyHistory.ts"

interface Refusal {
  readonly atSeconds?: number
  readonly tookSeconds?: number
  readonly error?: string
  /** The number of other requests that wait meanwhile. */
  readonly waiting?: number
  /** False if the node refuses the poll itself. */
  readonly isCommit?: boolean
  /** Whether the client's first poll that succeeds comes after the refusal. */
  readonly isFirst?: boolean
  readonly before?: ReadonlyArray<TinyEntry>
  readonly settings?: TestOptions.Settings
}

/** The result of a run in which one poll fails, and all else succeeds. */
const judged = (refusal: Refusal) => {
  const { atSeconds = 2, before = [], error = "precondition-failed", isCommit = true, tookSeconds = 0.001 } = refusal
  const others = Array.from({ length: refusal.waiting ?? 0 }, (_, index) => ok(index + 1, "poll", [["poll", {}]]))
  const answered = ok(0, "poll", [["poll", {}]])
  const entries: ReadonlyArray<TinyEntry> = [
    ...before,
    ...(refusal.isFirst ? [] : answered),
    ...others.map(([invocation]) => invocation!),
    [0, "invoke", "poll", [["poll"]]],
    [0, "fail", "poll", [["poll"]], { error: [error, "no"], ...(isCommit && { "commit-index": 0 }) }],
    ...others.map(([, completion]) => completion!),
    ...(refusal.isFirst ? answered : [])
  ]
  const end = entries.findIndex(([, type]) => type === "fail")
  const history = tinyHistory(...entries).map((entry) =>
    Object.assign(entry, { time: (atSeconds + (entry.index < end ? 0 : tookSeconds)) * 1e9 })
  )
  const options = TestOptions.make({ nodeCount: 1, concurrency: 8, ...refusal.settings })
  return judge("kafka", options, { history, journal: [], originNanos: 0, logs: {} })
}

const busy = "temporarily-unavailable"

describe("a refused commit", () => {
  it.each<Refusal>([
    {},
    { atSeconds: 1.001 },
    { tookSeconds: 3 },
    { error: "not-supported" },
    { error: busy, waiting: 3 },
    { waiting: 7 },
    { settings: { latency: "100 millis" } },
    { isFirst: true },
    { isFirst: true, atSeconds: 5, settings: { latency: "100 millis" } }
  ])("makes a test without faults invalid, and leaves Maelstrom's results as they are: %j", (refusal) => {
    const { anomalies, results, valid, warnings } = judged(refusal)
    assert.deepStrictEqual([valid, results.validity, warnings], [false, true, []])
    assert.deepStrictEqual(
      anomalies.map(({ name }) => name),
      ["refused-commit"]
    )
    assert.include(`${anomalies[0]!.message}`, "Maelstrom can fail this node")
  })

  it.each<Refusal>([
    { atSeconds: 1 },
    { isFirst: true, settings: { latency: "100 millis" } },
    { isFirst: true, atSeconds: 4.9, settings: { changePoints: 3 } },
    { isCommit: false },
    { error: busy, waiting: 4 },
    { tookSeconds: 0.2, settings: { latency: "100 millis" } },
    { before: [["nemesis", "info", "start-partition"]] },
    { settings: { faults: { loss: 0.1, duplicate: 0, reorder: 0 } } },
    { settings: { faults: { loss: 0, duplicate: 0.1, reorder: 0 } } },
    { settings: { jitter: { ...TestOptions.defaults.jitter, mean: Duration.millis(5) } } }
  ])("is no anomaly at the start, under load, after a late message or with faults: %j", (refusal) =>
    assert.deepInclude(judged(refusal), { valid: true, anomalies: [] })
  )
})
