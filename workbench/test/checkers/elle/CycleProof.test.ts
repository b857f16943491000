import { assert, describe, it } from "@effect/vitest"
import { defaultOptions } from "../../../checkers/Verdict.ts"
import type { History } from "../../../record/History.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { indices, registerHistory } from "../../support/checkers/elle/registerHistory.ts"
import { type TinyEntry, tinyHistory } from "../../support/record/tinyHistory.ts"

const proofOf = (workload: "txn-rw-register" | "txn-list-append", history: History, name: string) => {
  const { anomalies, warnings } = workloads[workload].check(history, defaultOptions)
  const { message, operations } = [...anomalies, ...warnings].find((each) => each.name === name)!
  return { message, entries: indices(operations) }
}

/** Transactions on lists that all overlap. The completion of the first is the entry after all invocations. */
const lists = (...all: ReadonlyArray<readonly ["ok" | "fail", ...ReadonlyArray<unknown>]>) =>
  tinyHistory(
    ...all.map(([, ...txn], process): TinyEntry => [process, "invoke", "txn", txn]),
    ...all.map(([type, ...txn], process): TinyEntry => [process, type, "txn", txn])
  )

describe("a proof that rests on an order of versions", () => {
  it("shows the later read of a register", () => {
    const history = registerHistory("0 begins r x, w x 70", "1 runs w x 80", "0 commits r x, w x 70", "2 runs r x 70")
    const { entries, message } = proofOf("txn-rw-register", history, "G-single-item")
    assert.include(message, "before T2 replaced it by 70 (T3 read 70 after T1 had ended with 80);")
    assert.deepStrictEqual(entries, [2, 3, 4, 5])
  })

  it("shows the read of each list", () => {
    const history = lists(
      ["ok", ["append", 8, 1], ["append", 9, 1]],
      ["ok", ["append", 8, 2], ["append", 9, 2]],
      ["ok", ["r", 8, [1, 2]]],
      ["ok", ["r", 9, [2, 1]]]
    )
    const { entries, message } = proofOf("txn-list-append", history, "G0")
    assert.match(message, /\(T3 read 1 before 2 in that list\).*\(T4 read 2 before 1 .*so each of T1 and T2 would/)
    assert.deepStrictEqual(entries, [4, 5, 6, 7])
  })

  it("shows the read in which an append follows an aborted append", () => {
    const history = lists(["fail", ["append", 8, 1]], ["ok", ["append", 8, 2]], ["ok", ["r", 8, [1, 2]]])
    assert.deepStrictEqual(proofOf("txn-list-append", history, "dirty-update").entries, [3, 4, 5])
  })
})
