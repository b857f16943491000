import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { unansweredFinalReads } from "../../checkers/FinalReads.ts"
import type { History } from "../../record/History.ts"
import { explain } from "../support/explain/mistakes.ts"

const messageFor = (error: unknown): string => {
  const read = { process: 0, f: "read", value: null, final: true }
  const history = [
    { ...read, index: 0, time: 0, type: "invoke" },
    { ...read, index: 1, time: 1, type: "info", error }
  ] as History
  return `${unansweredFinalReads(history, { concurrency: 1, nodeCount: 1 })[0]!.message}`
}

describe("the warning about a final read", () => {
  it.each([
    ["key-does-not-exist: the total is missing", "key-does-not-exist: the total is missing"],
    ["not-supported: ", "not-supported"],
    ['crash: cannot add {"n1":3}', 'crash: cannot add {"n1":3}'],
    ["abort: first line\n  second line", "abort: first line second line"],
    ["timeout: the store is slow", "timeout: the store is slow"],
    ["timeout: no reply to read from seq-kv within 1s", "timeout: no reply to read from seq-kv within 1s"],
    ["throw+: {:type :rpc-error, :code 14, :name :abort}", "abort: :type :rpc-error, :code 14, :name :abort"]
  ])("quotes the error %j, which the client of a counter records as an exception", (error, quoted) =>
    assert.strictEqual(
      messageFor(`indeterminate: ${error}`),
      `The final read of n0 did not succeed: it ended with ${quoted}.`
    )
  )

  it.each([
    "net-timeout",
    "indeterminate: Client read timeout",
    "indeterminate: timeout: no reply to read from n0 within 5s",
    null
  ])("quotes nothing if the node sent no answer: %s", (error) =>
    assert.strictEqual(messageFor(error), "The final read of n0 did not succeed.")
  )

  it.effect("quotes nothing after a real timeout of a client that records its errors as texts", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("never-reads", "g-set", { rate: 2 })
      const { finding, operations } = all.find(({ name }) => name === "unanswered-final-read")!
      assert.isTrue(operations.at(-1)!.exception)
      assert.notProperty(finding, "error")
    })
  )
})
