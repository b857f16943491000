import { assert, describe, it } from "@effect/vitest"
import { defaultOptions } from "../../checkers/Verdict.ts"
import { GrowingList, withPrefix } from "../../data/GrowingList.ts"
import type { History } from "../../record/History.ts"
import { checker } from "../../checkers/SetChecker.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const broadcast = (value: unknown) => ok(0, "broadcast", value)

const read = (process: number, ...values: ReadonlyArray<unknown>) => ok(process, "read", null, values)

const finalRead = (process: number, ...values: ReadonlyArray<unknown>): ReadonlyArray<TinyEntry> => [
  [process, "invoke", "read", null, { final: true }],
  [process, "ok", "read", values, { final: true }]
]

const check = (...entries: ReadonlyArray<TinyEntry>) => {
  const history = tinyHistory(...entries)
  const options = { ...defaultOptions, concurrency: 4, nodeCount: 2 }
  const verdict = checker("broadcast")(history, options)
  assert.deepStrictEqual(checker("broadcast")(sharing(history), options), verdict)
  return verdict
}

/** The history as a run stores it: reads with a common prefix share that prefix. */
const sharing = (history: History): History => {
  let list = new GrowingList()
  return history.map((operation) => {
    if (!Array.isArray(operation.value)) {
      return operation
    }
    list = list.take(operation.value) === undefined ? new GrowingList() : list
    const prefix = list.take(operation.value)
    return prefix === undefined ? operation : withPrefix({ ...operation }, prefix)
  })
}

const found = (...entries: ReadonlyArray<TinyEntry>) => {
  const { validity, warnings } = check(...entries)
  assert.isTrue(validity)
  return warnings.map(({ name, operations }) => [name, operations.map(({ index }) => index)])
}

/** The messages about the value 0 if it was acknowledged, and the final read returns another value instead. */
const messagesOf = (value: unknown) => {
  const reads = [...broadcast(0), ...broadcast(1), ...read(1, 0), ...finalRead(1, 1, value)]
  const { anomalies, warnings } = check(...reads)
  return [...anomalies, ...warnings].map(({ message }) => message)
}

describe("Broadcast", () => {
  it("shows a lost value with its acknowledgement and the read without it, and no other anomaly", () => {
    const verdict = check(...broadcast(7), ...broadcast(8), ...read(1, 7, 8), ...finalRead(1, 8))
    assert.isFalse(verdict.validity)
    assert.deepStrictEqual(verdict.warnings, [])
    assert.deepStrictEqual(
      verdict.anomalies.map(({ name, message, operations }) => [name, message, operations.map(({ index }) => index)]),
      [["lost", "The value 7 was acknowledged (1), but the last read (6) does not contain it.", [1, 6, 7]]]
    )
  })

  it("reports that a lost value was returned with another type", () => {
    assert.deepStrictEqual(messagesOf("0"), [
      'The value 0 was acknowledged (1), but the last read (6) has "0" for it: a string for an integer.',
      'A read of n1 holds "0", which was sent as 0: a string for an integer.'
    ])
    assert.deepStrictEqual(messagesOf(JSON.rawJSON("0.0")), [
      "The value 0 was acknowledged (1), but the last read (6) has 0.0 for it: a float for an integer.",
      "A read of n1 holds 0.0, which was sent as 0: a float for an integer."
    ])
  })

  it("does not accept a history in which nothing was read", () => {
    const verdict = check(...broadcast(1))
    assert.deepStrictEqual([verdict.validity, verdict.results.validity], ["unknown", "unknown"])
    assert.deepStrictEqual(
      verdict.anomalies.map(({ name }) => name),
      ["never-read"]
    )
  })

  it("allows values to be late", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...read(1), ...read(1), ...finalRead(0, 1), ...finalRead(1, 1)), [])
  })

  it("finds a value that a node forgets while others hold it", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...read(1, 1), ...finalRead(1), ...finalRead(0, 1)), [
      ["forgotten", [3, 4, 5]]
    ])
  })

  it("groups the processes that belong to the same node", () => {
    // Processes 1, 3 and 5 belong to node 1: threads 1 and 3, and the successor of thread 1.
    const reads = [...read(3, 1), ...read(5), ...read(0, 1)]
    assert.deepStrictEqual(found(...broadcast(1), ...reads), [["forgotten", [3, 4, 5]]])
  })

  it("does not order overlapping reads", () => {
    const overlapping: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [3, "invoke", "read"],
      [3, "ok", "read", [1]],
      [1, "ok", "read", []]
    ]
    assert.deepStrictEqual(found(...broadcast(1), ...overlapping), [])
  })

  it("finds a value that one node never gets", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...finalRead(1), ...finalRead(0, 1)), [
      ["final-reads-disagree", [3, 5]]
    ])
  })

  /** A broadcast that may have taken effect, and final reads that begin together, of which only one has the value. */
  const firstShownAtTheEnd: ReadonlyArray<TinyEntry> = [
    [1, "invoke", "read", null, { final: true }],
    [2, "invoke", "read", null, { final: true }],
    [1, "ok", "read", [], { final: true }],
    [2, "ok", "read", [1], { final: true }]
  ]
  const unacknowledged: ReadonlyArray<TinyEntry> = [
    [0, "invoke", "broadcast", 1],
    [0, "info", "broadcast", 1]
  ]

  it("allows a value without an acknowledgement to appear while the final reads run", () => {
    assert.deepStrictEqual(found(...unacknowledged, ...firstShownAtTheEnd), [])
  })

  it("finds that a node lacks an unacknowledged value that an earlier read returned", () => {
    assert.deepStrictEqual(found(...unacknowledged, ...read(2, 1), ...firstShownAtTheEnd), [
      ["final-reads-disagree", [6, 7]]
    ])
  })

  it("finds a duplicate value in a read", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...read(0, 1, 1), ...read(0, 1, 1)), [["duplicated", [3]]])
  })

  it("finds a value that no client sent, or that was read before it was sent", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...read(0, 1, 2, 99), ...broadcast(2), ...read(0, 1, 2)), [
      ["phantom", [3]],
      ["phantom", [3]]
    ])
  })

  it("finds a value in another type, and does not call it missing", () => {
    assert.deepStrictEqual(found(...broadcast(1), ...read(1, 1), ...finalRead(1, "1"), ...finalRead(0, 1)), [
      ["wrong-type", [5]]
    ])
  })

  it("finds a final read that failed", () => {
    const failed: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read", null, { final: true }],
      [1, "fail", "read", null, { final: true, error: "net-timeout" }]
    ]
    assert.deepStrictEqual(found(...broadcast(1), ...finalRead(0, 1), ...failed), [["unanswered-final-read", [4, 5]]])
  })
})
