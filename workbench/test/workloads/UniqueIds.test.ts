import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { UniqueIds } from "../../../src/protocol/WorkloadCalls.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import { parse } from "../../data/ExactNumber.ts"
import { workload } from "../../workloads/UniqueIds.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"
import { answering, invokeAll, take, testNode } from "../support/workloads/testRun.ts"

describe("UniqueIds", () => {
  it.effect("requests ids, and completes with ids of any type", () =>
    Effect.gen(function* () {
      const ids = ["a", 1, ["n1", 2]]
      const node = testNode(answering(UniqueIds.generate, () => Effect.sync(() => ({ id: ids.shift()! }))))
      const completions = yield* invokeAll(workload, node.connection, take(workload, 3))
      assert.deepStrictEqual(
        completions.map(({ type, value }) => [type, value]),
        [
          ["ok", "a"],
          ["ok", 1],
          ["ok", ["n1", 2]]
        ]
      )
      assert.deepStrictEqual(node.calls[0], ["generate", {}])
    })
  )

  it.effect("fails with a definite error", () =>
    Effect.gen(function* () {
      const node = testNode(
        answering(UniqueIds.generate, () => Effect.fail(new TemporarilyUnavailable({ text: "busy" })))
      )
      assert.deepStrictEqual(yield* invokeAll(workload, node.connection, take(workload, 1)), [
        { type: "fail", error: ["temporarily-unavailable", "busy"] }
      ])
    })
  )
})

const given = (process: number, id: unknown) => ok(process, "generate", null, id)

const check = (...entries: ReadonlyArray<TinyEntry>) => workload.check(tinyHistory(...entries), defaultOptions)

describe("UniqueIds", () => {
  it("treats ids of different JSON types as different", () => {
    const ids = [1, parse("1.0"), "1", [1], { id: 1 }, true, parse("12345678901234567890")]
    const verdict = check(...ids.flatMap((id) => given(0, id)))
    assert.isTrue(verdict.validity)
    assert.strictEqual(verdict.results.acknowledgedCount, ids.length)
    assert.deepStrictEqual(verdict.results.range, [true, { id: 1 }])
  })

  it("distinguishes large integers that round to the same JavaScript number", () => {
    const [first, second] = ["9007199254740992", "9007199254740993"]
    assert.strictEqual(Number(first), Number(second))
    assert.isTrue(check(...given(0, parse(first)), ...given(0, parse(second))).validity)
    assert.isFalse(check(...given(0, parse(first)), ...given(1, parse(first))).validity)
  })

  it("shows a duplicate with the first two operations that received it", () => {
    const verdict = check(...given(0, "x"), ...given(1, ["a", 1]), ...given(2, ["a", 1]), ...given(3, ["a", 1]))
    assert.isFalse(verdict.validity)
    assert.strictEqual(verdict.results.duplicatedCount, 1)
    assert.deepStrictEqual(verdict.results.duplicated, { '["a",1]': 3 })
    assert.deepStrictEqual(
      verdict.anomalies.map(({ name, operations }) => [name, operations.map(({ index }) => index)]),
      [["duplicated", [3, 5]]]
    )
    assert.include(verdict.anomalies[0]?.message, "n1, n2, n3")
  })

  it("counts requests without an id as attempts only", () => {
    const verdict = check(...given(0, 4), [0, "invoke", "generate"], [0, "info", "generate"], ...given(5, 2))
    assert.deepStrictEqual(verdict.results, {
      validity: true,
      attemptedCount: 3,
      acknowledgedCount: 2,
      duplicatedCount: 0,
      duplicated: {},
      range: [2, 4]
    })
  })

  it("lists the 48 most frequent duplicates, and prefers greater ids on a tie", () => {
    const twice = Array.from({ length: 60 }, (_, id) => [...given(0, id), ...given(0, id)]).flat()
    const verdict = check(...given(0, 0), ...twice)
    const listed = Object.keys(verdict.results.duplicated).map(Number)
    assert.strictEqual(verdict.results.duplicatedCount, 60)
    assert.deepStrictEqual(listed, [0, ...Array.from({ length: 47 }, (_, place) => 13 + place)])
  })

  it("finds a null id", () => {
    assert.deepStrictEqual(
      check(...given(0, null)).warnings.map(({ name }) => name),
      ["null-id"]
    )
  })
})
