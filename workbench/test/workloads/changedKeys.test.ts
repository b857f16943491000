/** Elle throws an exception if the keys of a history have several types, so Maelstrom does not accept such a run. */
import { assert, describe, it } from "@effect/vitest"
import { defaultOptions } from "../../checkers/Verdict.ts"
import * as TxnListAppend from "../../workloads/TxnListAppend.ts"
import * as TxnRwRegister from "../../workloads/TxnRwRegister.ts"
import { tinyHistory } from "../support/record/tinyHistory.ts"

describe.each([
  { workload: "txn-rw-register", check: TxnRwRegister.check, write: "w", read: 1 },
  { workload: "txn-list-append", check: TxnListAppend.check, write: "append", read: [1] }
])("$workload", ({ check, read, write }) => {
  /** The verdict on a write and a read of the key 7, and then a read of another key. */
  const verdictOf = (asked: unknown, answered: unknown) =>
    check(
      tinyHistory(
        [0, "invoke", "txn", [[write, 7, 1]]],
        [0, "ok", "txn", [[write, 7, 1]]],
        [0, "invoke", "txn", [["r", 7, null]]],
        [0, "ok", "txn", [["r", 7, read]]],
        [0, "invoke", "txn", [["r", asked, null]]],
        [0, "ok", "txn", [["r", answered, null]]]
      ),
      defaultOptions
    )

  it.each([
    { type: "a string", key: "8" },
    { type: "a float", key: JSON.rawJSON("8.0") },
    { type: "null", key: null }
  ])("is invalid if an integer key comes back as $type", ({ key, type }) => {
    const { anomalies, validity } = verdictOf(8, key)
    assert.isFalse(validity)
    assert.deepStrictEqual(
      anomalies.map(({ name }) => name),
      ["changed-transaction"]
    )
    assert.include(`${anomalies[0]!.message}`, `A key became ${type}, so Maelstrom cannot judge the run`)
  })

  it("only warns of another key of the same type", () => {
    const { validity, warnings } = verdictOf(8, 9)
    assert.isTrue(validity)
    assert.deepStrictEqual(
      warnings.map(({ name }) => name),
      ["changed-transaction"]
    )
  })

  it("accepts a history whose requests have keys of several types", () => {
    assert.deepInclude(verdictOf("x", "x"), { validity: true, warnings: [] })
  })
})
