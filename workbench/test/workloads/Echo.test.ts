import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Timeout } from "../../../src/protocol/RpcError.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import { workload } from "../../workloads/Echo.ts"
import { type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"
import { answering, invokeAll, take, testNode } from "../support/workloads/testRun.ts"

describe("Echo", () => {
  it("asks to echo any of 128 numbers", () => {
    const numbers = take(workload, 5000).map(({ f, value }) => {
      assert.strictEqual(f, "echo")
      return Number(/^Please echo (\d+)$/.exec(String(value))?.[1])
    })
    assert.deepStrictEqual(
      [...new Set(numbers)].toSorted((left, right) => left - right),
      Array.from({ length: 128 }, (_, number) => number)
    )
  })

  it.effect("completes with the reply's type and text, whatever text came back", () =>
    Effect.gen(function* () {
      const node = testNode(answering(Echo.echo, ({ echo }) => Effect.succeed({ echo: `${String(echo)}!` })))
      assert.deepStrictEqual(yield* invokeAll(workload, node.connection, [{ f: "echo", value: "Please echo 7" }]), [
        { type: "ok", value: { type: "echo_ok", echo: "Please echo 7!" } }
      ])
      assert.deepStrictEqual(node.calls, [["echo", { echo: "Please echo 7" }]])
    })
  )

  it.effect("treats the outcome of an unanswered request as unknown", () =>
    Effect.gen(function* () {
      const node = testNode(answering(Echo.echo, () => Effect.fail(new Timeout({ text: "no reply" }))))
      const [completion] = yield* invokeAll(workload, node.connection, [{ f: "echo", value: "Please echo 7" }])
      assert.strictEqual(completion?.type, "info")
    })
  )
})

const check = (...entries: ReadonlyArray<TinyEntry>) => workload.check(tinyHistory(...entries), defaultOptions)

describe("Echo", () => {
  it("accepts replies that contain the sent value, of any JSON type", () => {
    const verdict = check(
      [0, "invoke", "echo", "hello"],
      [1, "invoke", "echo", { a: [1, 2], b: null }],
      [1, "ok", "echo", { type: "echo_ok", echo: { b: null, a: [1, 2] } }],
      [0, "ok", "echo", { type: "echo_ok", echo: "hello", in_reply_to: 1 }]
    )
    assert.deepStrictEqual(verdict, {
      validity: true,
      results: { validity: true, errors: [] },
      anomalies: [],
      warnings: []
    })
  })

  it("shows a wrong reply next to its request", () => {
    const verdict = check([1, "invoke", "echo", "hello"], [1, "ok", "echo", { type: "echo_ok", echo: "hullo" }])
    assert.isFalse(verdict.validity)
    assert.deepStrictEqual(verdict.results.errors, [
      ["Expected a message with :echo", "hello", "But received", { type: "echo_ok", echo: "hullo" }]
    ])
    assert.strictEqual(verdict.anomalies[0]?.message, `The request to n1 to echo "hello" was answered with "hullo".`)
    assert.deepStrictEqual(
      verdict.anomalies[0]?.operations.map(({ index }) => index),
      [0, 1]
    )
  })

  it("treats a definite error as a wrong reply, as Maelstrom does", () => {
    const verdict = check([0, "invoke", "echo", "a"], [0, "fail", "echo", "a", { error: ["abort", "no"] }])
    assert.isFalse(verdict.validity)
    assert.deepStrictEqual(
      verdict.anomalies.map(({ name }) => name),
      ["wrong-echo"]
    )
  })

  it("finds requests that were never answered, or answered with an indefinite error", () => {
    const verdict = check(
      [0, "invoke", "echo", "a"],
      [0, "info", "echo", "a", { error: "net-timeout" }],
      [1, "invoke", "echo", "b"],
      [1, "info", "echo", "b", { error: ["crash", "oh"] }],
      [2, "invoke", "echo", "c"]
    )
    assert.isTrue(verdict.validity)
    assert.deepStrictEqual(
      verdict.warnings.map(({ name, operations }) => [name, operations.map(({ index }) => index)]),
      [
        ["unanswered", [0, 1]],
        ["error-reply", [2, 3]],
        ["unanswered", [4]]
      ]
    )
  })
})
