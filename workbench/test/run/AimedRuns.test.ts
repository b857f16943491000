import { assert, describe, it } from "@effect/vitest"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const finalRead = (process: number, error: string): ReadonlyArray<TinyEntry> => [
  [process, "invoke", "read", [0, null], { final: true }],
  [process, "fail", "read", [0, null], { final: true, error: [error, "no"] }]
]

const aimed = { nemesisTargets: ["primaries"] } as const

const judged = (settings: TestOptions.Settings, ...entries: ReadonlyArray<TinyEntry>) => {
  const record = { history: tinyHistory(...entries), journal: [], originNanos: 0, logs: {} }
  return judge("lin-kv", TestOptions.make(settings), record)
}

const warnings = (...run: Parameters<typeof judged>) => judged(...run).warnings.map(({ name }) => name)

describe("a follower that refuses its final read", () => {
  it("gets no warning in a run with aimed faults, unless no node answers", () => {
    const [refusal, answer] = [finalRead(0, "temporarily-unavailable"), finalRead(1, "key-does-not-exist")]
    assert.deepStrictEqual(warnings(aimed, ...refusal, ...answer), [])
    assert.include(warnings(aimed, ...refusal), "unanswered-final-read")
    assert.include(warnings({}, ...refusal, ...answer), "unanswered-final-read")
  })

  it("is not blamed alone if no node answers", () => {
    const refusals = [0, 1].flatMap((process) => finalRead(process, "temporarily-unavailable"))
    const { message } = judged(aimed, ...refusals).warnings.find(({ name }) => name === "unanswered-final-read")!
    assert.match(message, /^No node served a final read.* n0 may refuse as a follower, but a leader must answer/)
  })
})

describe("a run with aimed faults in which no cas succeeds", () => {
  it.each([
    ["precondition-failed", true],
    ["key-does-not-exist", true],
    ["not-supported", false]
  ])("is valid only if some cas was executed: %s", (error, isValid) => {
    const cas: ReadonlyArray<TinyEntry> = [
      [0, "invoke", "cas", [0, [1, 2]]],
      [0, "fail", "cas", [0, [1, 2]], { error: [error, "no"] }]
    ]
    assert.strictEqual(judged(aimed, ...cas).valid, isValid)
  })
})
