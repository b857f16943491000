import { assert, describe, it } from "@effect/vitest"
import type { History } from "../../record/History.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import * as TxnListAppend from "../../workloads/TxnListAppend.ts"
import { check } from "../../workloads/TxnRwRegister.ts"
import { tinyHistory } from "../support/record/tinyHistory.ts"
import { indices, registerHistory } from "../support/checkers/elle/registerHistory.ts"

const binding = { concurrency: 4, nodeCount: 2 }

/** Transactions, and then final ones: processes 0 and 1 are clients of n0 and n1. */
const ending = (transactions: ReadonlyArray<string>, reads: ReadonlyArray<string>): History => {
  const main = registerHistory(...transactions)
  return registerHistory(...transactions, ...reads).map((operation, index) =>
    Object.assign({}, operation, index < main.length ? {} : { final: true })
  )
}

const judged = (history: History) => {
  const { validity, warnings } = check(history, { consistencyModels: ["read-uncommitted"], ...binding })
  assert.isTrue(validity)
  return warnings
}

const found = (transactions: ReadonlyArray<string>, reads: ReadonlyArray<string>) =>
  judged(ending(transactions, reads)).map(({ name, operations }) => [name, indices(operations)])

const heard = ["0 runs w x 1", "1 runs r x 1, w y 1", "0 runs r y 1"]

describe("final reads of registers", () => {
  it("are valid if all nodes agree", () => {
    assert.deepStrictEqual(found([...heard, "0 runs w x 2"], ["0 runs r x 2, r y 1", "1 runs r x 2, r y 1"]), [])
  })

  it("may show that nodes never converge", () => {
    const history = ending(
      [...heard, "0 runs w x 2", "1 runs w x 3"],
      ["0 runs r x 2", "1 runs r x 3", "0 runs r y 1", "1 runs r y 1"]
    )
    const [warning, ...others] = judged(history)
    assert.deepStrictEqual(others, [])
    assert.deepInclude(warning, {
      name: "final-reads-disagree",
      message: "The final reads disagree on 1 of 2 keys: of key x, n0 says 2, n1 says 3."
    })
    // With the writes of both values.
    assert.deepStrictEqual(indices(warning!.operations), [7, 9, 11, 13])
  })

  it("may differ by a write of unknown outcome that appears only then", () => {
    const unknown = [...heard, "0 begins w x 2", "0 crashes w x 2"]
    const ends = ["0 runs r x 2", "1 runs r x 1"]
    assert.deepStrictEqual(found(unknown, ends), [])
    assert.deepStrictEqual(
      found([...unknown, "1 runs r x 2"], ends).map(([name]) => name),
      ["final-reads-disagree"]
    )
    assert.deepStrictEqual(
      found([...unknown, "1 runs w x 3"], [...ends, "2 runs r x 3"]).map(([name]) => name),
      ["final-reads-disagree"]
    )
  })

  it("may show lists that differ", () => {
    const [r, more] = [[["r", "x", null]], { final: true }]
    const history = tinyHistory(
      [0, "invoke", "txn", [["append", "x", 1]]],
      [0, "ok", "txn", [["append", "x", 1]]],
      [0, "invoke", "txn", r, more],
      [0, "ok", "txn", [["r", "x", [1]]], more],
      [1, "invoke", "txn", r, more],
      [1, "ok", "txn", [["r", "x", []]], more]
    )
    const { warnings } = TxnListAppend.check(history, {
      ...defaultOptions,
      ...binding,
      consistencyModels: ["read-committed"]
    })
    assert.strictEqual(
      warnings[0]?.message,
      "The final reads disagree on 1 of 1 keys: of key x, n0 says [1], n1 says []."
    )
  })

  it("may show a node that never receives other nodes' writes", () => {
    const transactions = ["0 runs w x 1", "1 runs w y 1", "0 runs r y 1"]
    const history = ending(transactions, ["0 runs r x 1, r y 1", "1 runs r x _, r y 1"])
    const warnings = judged(history)
    assert.deepStrictEqual(
      warnings.map(({ name, operations }) => [name, indices(operations)]),
      [
        ["final-reads-disagree", [1, 7, 9]],
        ["unheard-writes", [1, 9]]
      ]
    )
    assert.strictEqual(
      warnings[1]?.message,
      "No read at n1 ever showed what another node wrote: T1 (entry 1) wrote key x = 1 at n0, and in the end " +
        "T2 (entry 9) read null at n1."
    )
  })

  it("do not blame a node whose writes came last", () => {
    assert.deepStrictEqual(found(["0 runs w x 1", "1 runs w x 2"], ["0 runs r x 2", "1 runs r x 2"]), [])
  })

  it("are missing if a node does not answer", () => {
    const [warning] = judged(ending(["0 runs w x 1"], ["1 begins r x", "1 crashes r x", "0 runs r x 1"]))
    assert.deepInclude(warning, { name: "unanswered-final-read", message: "The final read of n1 did not succeed." })
  })

  it("do not include reads before the final phase", () => {
    assert.deepStrictEqual(judged(registerHistory(...heard, "0 runs w x 2", "1 runs r x 1", "0 runs r x 2")), [])
  })
})

const lost = (transactions: ReadonlyArray<string>, reads: ReadonlyArray<string>) =>
  judged(ending(transactions, reads)).map(({ message, name, operations }) => [name, message, indices(operations)])

const visible = ["0 runs w y 1", "1 runs r y 1"]

const unlost = (...transactions: ReadonlyArray<string>) =>
  assert.deepStrictEqual(judged(registerHistory(...visible, ...transactions)), [])

describe("an acknowledged write", () => {
  it("is lost if no node has any value in the end", () => {
    assert.deepStrictEqual(lost([...visible, "0 runs w x 1"], ["0 runs r x _", "1 runs r x _"]), [
      ["lost-write", "In the end key x is null, though T1 (entry 5) wrote key x = 1 and was acknowledged.", [5, 7]]
    ])
  })

  it("is lost if all nodes end with the value that it replaced on the same node", () => {
    assert.deepStrictEqual(lost([...visible, "0 runs w x 1", "2 runs w x 2"], ["0 runs r x 1", "1 runs r x 1"]), [
      [
        "lost-write",
        "In the end key x is 1, which T1 (entry 5) wrote, though T2 (entry 7) wrote key x = 2 at the same node after that.",
        [5, 6, 7, 9]
      ]
    ])
  })

  it("may be replaced by a write on another node, a concurrent write, or a write that may have come last", () => {
    const ends = ["0 runs r x 1", "1 runs r x 1"]
    assert.deepStrictEqual(lost([...visible, "0 runs w x 1", "1 runs w x 2"], ends), [])
    assert.deepStrictEqual(lost([...visible, "0 begins w x 1", "2 runs w x 2", "0 commits w x 1"], ends), [])
    assert.deepStrictEqual(lost([...visible, "0 begins w x 1", "0 crashes w x 1", "2 runs w x 2"], ends), [])
  })

  it("is not called lost without final reads, even if its own node shows later writes but not this write", () => {
    unlost("0 runs w x 1", "1 runs w z 1", "0 runs r x _, r z 1")
  })

  it("may be invisible for a while, and on other nodes", () => {
    unlost("0 runs w x 1", "1 runs w z 1", "1 runs r x _, r z 1")
    unlost("0 runs w x 1", "0 runs r x _, r y 1")
    unlost("0 runs w x 1", "1 runs w z 1", "0 runs r x _, r z 1", "1 runs r x 1")
    unlost("0 runs w x 1", "1 runs w x 2", "0 runs r x 2")
  })
})
