import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import { parse } from "../../data/ExactNumber.ts"
import { gCounter, pnCounter } from "../../workloads/Counter.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { check as checkRun } from "../../workloads/Workloads.ts"
import { loadRun } from "../support/stored-runs/recordedRuns.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"
import { answering, invokeAll, run, take, testNode } from "../support/workloads/testRun.ts"

const counterNode = () => {
  let sum = 0
  return testNode(
    answering(Counter.add, ({ delta }) => Effect.sync(() => (sum += delta)).pipe(Effect.as({}))),
    answering(Counter.read, () => Effect.sync(() => ({ value: sum })))
  )
}

const adds = (operations: ReadonlyArray<{ readonly f: string; readonly value: unknown }>) =>
  operations.filter(({ f }) => f === "add").map(({ value }) => value)

const ascending = (numbers: Iterable<unknown>) => [...new Set(numbers)].toSorted((a, b) => Number(a) - Number(b))

describe.each([
  { name: "g-counter", workload: gCounter, recorded: ["gc-double-1", "gc-err11-1", "gc-stalenode-1"] },
  { name: "pn-counter", workload: pnCounter, recorded: ["pn-ok-1", "pn-lose-1"] }
] as const satisfies ReadonlyArray<{ name: string; workload: AnyWorkload; recorded: ReadonlyArray<string> }>)(
  "$name",
  ({ name, recorded, workload }) => {
    it.effect("adds the same numbers as Maelstrom, and as often", () =>
      Effect.gen(function* () {
        const theirs = (yield* Effect.forEach(recorded, loadRun))
          .flatMap(({ history }) => history)
          .filter(({ final, process, type }) => type === "invoke" && process !== "nemesis" && final !== true)
        const ours = take(workload, 5000)
        assert.deepStrictEqual(ascending(adds(ours)), ascending(adds(theirs)))
        assert.closeTo(adds(ours).length / ours.length, adds(theirs).length / theirs.length, 0.05)
        assert.deepStrictEqual(new Set(ours.map(({ f }) => f)), new Set(theirs.map(({ f }) => f)))
      })
    )

    it.effect("ends with final reads of the sum", () =>
      Effect.gen(function* () {
        const { final, history } = yield* run({ workload, connection: counterNode().connection, operations: 300 })
        assert.strictEqual(final.filter(({ final: isFinal, type }) => isFinal === true && type === "ok").length, 4)
        assert.isTrue(checkRun(name, history, { concurrency: 4, nodeCount: 1 }).validity)
      })
    )
  }
)

describe("Counter", () => {
  it.effect("treats the outcome of an add as unknown after any error, definite or not", () =>
    Effect.gen(function* () {
      const node = testNode(answering(Counter.add, () => Effect.fail(new TemporarilyUnavailable({ text: "busy" }))))
      const [completion] = yield* invokeAll(pnCounter, node.connection, [{ f: "add", value: -3 }])
      assert.strictEqual(completion?.type, "info")
      assert.isTrue(completion?.["exception"])
    })
  )
})

const add = (delta: number, outcome: "ok" | "info" | "fail" = "ok"): ReadonlyArray<TinyEntry> => [
  [0, "invoke", "add", delta],
  [0, outcome, "add", delta]
]

const restart = (node: string): ReadonlyArray<TinyEntry> => [
  ["nemesis", "info", "start-crash", null],
  ["nemesis", "info", "start-crash", ["crashed", [node]]],
  ["nemesis", "info", "stop-crash", null],
  ["nemesis", "info", "stop-crash", ["restarted", [node]]]
]

const read = (process: number, value: unknown) => ok(process, "read", null, value)

const finalRead = (process: number, value: unknown): ReadonlyArray<TinyEntry> => [
  [process, "invoke", "read", null, { final: true }],
  [process, "ok", "read", value, { final: true }]
]

const check = (...entries: ReadonlyArray<TinyEntry>) => pnCounter.check(tinyHistory(...entries), defaultOptions)

const found = (...entries: ReadonlyArray<TinyEntry>) => {
  const { validity, warnings } = check(...entries)
  assert.isTrue(validity)
  return warnings.map(({ name, operations }) => [name, operations.map(({ index }) => index)])
}

describe("Counter", () => {
  it("accepts final reads that equal the sum of acknowledged additions", () => {
    assert.deepStrictEqual(check(...add(3), ...add(-5), ...finalRead(0, -2), ...finalRead(1, -2)), {
      validity: true,
      results: { validity: true, errors: null, finalReads: [-2, -2], acceptable: [[-2, -2]] },
      anomalies: [],
      warnings: []
    })
  })

  it("allows additions of unknown outcome to count, but not failed additions", () => {
    const additions = [...add(1), ...add(4, "info"), ...add(4, "info"), ...add(100, "fail")]
    assert.deepStrictEqual(check(...additions).results.acceptable, [
      [1, 1],
      [5, 5],
      [9, 9]
    ])
    assert.isTrue(check(...additions, ...finalRead(0, 5)).validity)
    assert.isFalse(check(...additions, ...finalRead(0, 4)).validity)
    assert.isFalse(check(...additions, ...finalRead(0, 101)).validity)
  })

  it("shows a final read that is not an acceptable sum", () => {
    const verdict = check(...add(1), ...add(4, "info"), ...finalRead(2, 3))
    assert.deepStrictEqual(verdict.results.errors, [
      { index: 5, time: 5_000_000_000, type: "ok", process: 2, f: "read", value: 3, final: true }
    ])
    assert.deepStrictEqual(
      verdict.anomalies.map(({ message, operations }) => [message, operations.map(({ index }) => index)]),
      [["The final read of n2 returned 3, expected 1 or 5.", [5]]]
    )
    assert.deepStrictEqual(verdict.warnings, [])
  })

  it("does not accept a float for an integer", () => {
    assert.isFalse(check(...add(1), ...finalRead(0, parse("1.0"))).validity)
  })

  it("handles thousands of additions of unknown outcome", () => {
    const additions = Array.from({ length: 5000 }, (_, place) => add((place % 10) - 5, "info")).flat()
    assert.deepStrictEqual(check(...additions).results.acceptable, [[-7500, 5000]])
  })

  it("finds a read that the additions started by then cannot explain", () => {
    const entries = [...add(2), ...read(0, 1), ...read(1, 2), ...read(2, 5), ...add(3), ...finalRead(0, 5)]
    assert.deepStrictEqual(found(...entries), [
      ["impossible-read", [3]],
      ["impossible-read", [7]]
    ])
  })

  it("counts an addition as started from its invocation, unless it failed", () => {
    const pending: TinyEntry = [0, "invoke", "add", 2]
    assert.deepStrictEqual(found(pending, ...read(1, 2), [0, "ok", "add", 2]), [])
    assert.deepStrictEqual(found(pending, ...read(1, 2), [0, "fail", "add", 2]), [["impossible-read", [0, 2, 3]]])
  })

  it("finds a node whose counter decreases, unless a subtraction may explain it", () => {
    const entries = [...add(1), ...add(2), ...read(1, 3), ...read(2, 1), ...read(1, 1), ...finalRead(1, 3)]
    assert.deepStrictEqual(found(...entries), [["went-back", [5, 8, 9]]])
    assert.deepStrictEqual(found(...entries, ...add(-1, "fail")), [])
  })

  it("lets a node learn the total again after its own restart, but not decrease afterwards", () => {
    const before = [...add(1), ...add(2), ...read(1, 3)]
    assert.deepStrictEqual(found(...before, ...restart("n1"), ...read(1, 2)), [])
    assert.deepStrictEqual(found(...before, ...restart("n0"), ...read(1, 2)), [["went-back", [5, 10, 11]]])
    assert.deepStrictEqual(found(...before, ...restart("n1"), ...read(1, 2), ...read(1, 1)), [
      ["went-back", [11, 12, 13]]
    ])
  })

  it("does not compare overlapping reads of a node", () => {
    const overlapping: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [6, "invoke", "read"],
      [6, "ok", "read", 3],
      [1, "ok", "read", 1]
    ]
    assert.deepStrictEqual(found(...add(1), ...add(2), ...overlapping), [])
  })

  it("finds final reads that are acceptable but differ", () => {
    assert.deepStrictEqual(found(...add(4, "info"), ...finalRead(1, 4), ...finalRead(2, 0), ...finalRead(3, 4)), [
      ["final-reads-disagree", [3, 5]]
    ])
  })

  it("lets an addition of unknown outcome appear between or during final reads", () => {
    const during: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read", null, { final: true }],
      ...finalRead(2, 4),
      [1, "ok", "read", 0, { final: true }]
    ]
    assert.deepStrictEqual(found(...add(4, "info"), ...finalRead(1, 0), ...finalRead(2, 4), ...finalRead(1, 4)), [])
    assert.deepStrictEqual(found(...add(4, "info"), ...during, ...finalRead(1, 4), ...finalRead(2, 4)), [])
    assert.deepStrictEqual(found(...add(4, "info"), ...during, ...during), [["final-reads-disagree", [4, 5]]])
  })

  it("finds a final read that was not answered", () => {
    assert.deepStrictEqual(found([0, "invoke", "read", null, { final: true }]), [["unanswered-final-read", [0]]])
  })
})
