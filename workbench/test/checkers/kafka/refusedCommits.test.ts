import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { SentMessage } from "../../../record/Journal.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { parseOrThrow } from "../../../world/faults/Intervention.ts"
import { ok, type TinyEntry, tinyHistory } from "../../support/record/tinyHistory.ts"

interface Refusal {
  readonly atSeconds?: number
  readonly tookSeconds?: number
  readonly error?: string
  /** The number of other requests that wait meanwhile. */
  readonly waiting?: number
  /** False if the node refuses the poll itself. */
  readonly isCommit?: boolean
  /** The second at which the node sends a message to a store, and the second of its arrival if it is not lost. */
  readonly message?: readonly [sent: number, received?: number]
  readonly before?: ReadonlyArray<TinyEntry>
  readonly settings?: TestOptions.Settings
}

/** The result of a run in which one poll fails, and all else succeeds. */
const judged = (refusal: Refusal) => {
  const { atSeconds = 2, before = [], error = "precondition-failed", isCommit = true, tookSeconds = 0.001 } = refusal
  const others = Array.from({ length: refusal.waiting ?? 0 }, (_, index) => ok(index + 1, "poll", [["poll", {}]]))
  const entries: ReadonlyArray<TinyEntry> = [
    ...before,
    ...ok(0, "poll", [["poll", {}]]),
    ...others.map(([invocation]) => invocation!),
    [0, "invoke", "poll", [["poll"]]],
    [0, "fail", "poll", [["poll"]], { error: [error, "no"], ...(isCommit && { "commit-index": 0 }) }],
    ...others.map(([, completion]) => completion!)
  ]
  const end = entries.findIndex(([, type]) => type === "fail")
  const history = tinyHistory(...entries).map((entry) =>
    Object.assign(entry, { time: (atSeconds + (entry.index < end ? 0 : tookSeconds)) * 1e9 })
  )
  const options = TestOptions.make({ nodeCount: 1, concurrency: 8, ...refusal.settings })
  const message = new SentMessage(0, NodeId.make("n0"), NodeId.make("lin-kv"), '{"type":"read"}')
  const journal = (refusal.message ?? []).map(
    (seconds, at) => ({ event: at === 0 ? "send" : "recv", timeNanos: (7 + seconds) * 1e9, message, size: 15 }) as const
  )
  return judge("kafka", options, { history, journal, originNanos: 7e9, logs: {} })
}

const busy = "temporarily-unavailable"

const delaying: ReadonlyArray<TestOptions.Settings> = [
  { changePoints: 3 },
  { interventions: parseOrThrow("delay n0 lin-kv 1 2000") },
  { latency: "100 millis" }
]

describe("a refused commit", () => {
  it.each<Refusal>([
    {},
    { atSeconds: 1.001 },
    { tookSeconds: 3 },
    { error: "not-supported" },
    { error: busy, waiting: 3 },
    { waiting: 7 },
    { settings: { latency: "100 millis" } },
    { error: busy, message: [1, 3] },
    { error: busy, message: [1.8, 1.909], settings: { latency: "100 millis" } },
    { error: busy, message: [1.8, 1.82], settings: { latency: "11 millis" } },
    ...delaying.flatMap((settings): ReadonlyArray<Refusal> => [
      { settings, message: [1, 3] },
      { settings, error: busy, message: [1.995, 2.004] },
      { settings, error: busy, message: [2.002, 3] },
      { settings, error: busy, message: [0.5, 1], atSeconds: 6.001 }
    ])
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

  it.each<Refusal>(
    delaying.flatMap((settings) => [
      { settings, message: [1, 3] },
      { settings, message: [settings.latency ? 1.895 : 1.995, 2.006] },
      { settings, message: [0.5, 1], atSeconds: 6 },
      // A start can take many round trips.
      { settings, message: [0.9, 0.911] },
      { settings, message: [1] },
      { settings, message: [1, 3], isCommit: false },
      // A stored run may lack its messages.
      { settings }
    ])
  )("with error 11 is not even a warning until five seconds after a late or lost message: %j", (refusal) =>
    assert.deepInclude(judged({ ...refusal, error: busy }), { valid: true, anomalies: [], warnings: [] })
  )
})
