import { assert, describe, it } from "@effect/vitest"
import { verdict } from "../../plan/TestReport.ts"

const warning = (name: string) => ({ name, message: "", count: 1, operations: [], messages: [], messagesLeftOut: 0 })

const found = (...names: ReadonlyArray<string>) => judged(true, true, names)

const judged = (validity: boolean | "unknown", strict: boolean, names: ReadonlyArray<string>) =>
  verdict({ limits: [], results: { validity }, strict, valid: false, warnings: names.map(warning) })

describe("the verdict of a strict test", () => {
  it("is unknown if the only findings are undecidable", () => {
    assert.strictEqual(found("undecided"), "unknown")
    assert.strictEqual(found("undecided", "lost-write"), "invalid")
  })

  it("is invalid if a bug was found in a run that Maelstrom could not judge", () => {
    assert.strictEqual(judged("unknown", true, ["garbage-read"]), "invalid")
    assert.strictEqual(judged("unknown", true, ["unanswered-final-read", "no-operations"]), "unknown")
    assert.strictEqual(judged("unknown", false, ["garbage-read"]), "unknown")
  })
})
