import { assert, describe, it } from "@effect/vitest"
import type { AnomalyName, ConsistencyModelName } from "../../checkers/elle/ConsistencyModel.ts"
import type { History } from "../../record/History.ts"
import { check } from "../../workloads/TxnListAppend.ts"
import { concurrent, indices, registerHistory, serial } from "../support/checkers/elle/registerHistory.ts"

/** Converts a history to lists: a read of 12 becomes [1, 2]. */
const ofLists = (history: History): History =>
  history.map((operation) => ({
    ...operation,
    value: (operation.value as ReadonlyArray<readonly [f: string, key: string, value: number | null]>).map(
      ([f, key, value]) => [f, key, f === "r" && value !== null ? Array.from(String(value), Number) : value]
    )
  }))

const under = (model: ConsistencyModelName, history: History) =>
  check(ofLists(history), { consistencyModels: [model], availability: null, concurrency: 10, nodeCount: 1 })

const anomalies = (model: ConsistencyModelName, history: History) => under(model, history).results.anomalyTypes

/** Reads after two appends, the first of which has an unknown outcome. */
const later = (...reads: ReadonlyArray<string>) =>
  registerHistory(
    "0 begins append x 1",
    "0 crashes append x 1",
    "1 runs append x 2",
    ...reads.map((read, index) => `${index + 2} runs ${read}`)
  )

const lost = (history: History) =>
  under("read-committed", history).warnings.map(({ message, name, operations }) => [name, message, indices(operations)])

describe("TxnListAppend", () => {
  it.each<{
    readonly anomaly: AnomalyName
    readonly history: History
    readonly also?: ReadonlyArray<AnomalyName>
    readonly forbidding: ReadonlyArray<ConsistencyModelName>
    readonly allowing: ReadonlyArray<ConsistencyModelName>
  }>([
    {
      anomaly: "G0",
      history: concurrent("append x 1, append y 1", "append x 2, append y 2", "r x 12, r y 21"),
      forbidding: ["read-uncommitted", "read-committed", "serializable"],
      allowing: ["causal"]
    },
    {
      anomaly: "G1a",
      history: registerHistory(
        "0 begins append x 1",
        "1 runs r x 1, r y _",
        "0 aborts append x 1",
        "2 runs append y 1"
      ),
      forbidding: ["read-committed", "serializable"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "dirty-update",
      history: registerHistory(
        "0 begins append x 1",
        "1 runs append x 2",
        "0 aborts append x 1",
        "2 runs append y 1, r x 12"
      ),
      also: ["G1a"],
      forbidding: ["read-committed"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "G1b",
      history: concurrent("append x 1, append x 2", "r x 1"),
      // The transaction that it read from also overwrote the value that it read.
      also: ["G-single-item"],
      forbidding: ["serializable"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "G1c",
      history: concurrent("append x 1, r y 1", "append y 1, r x 1"),
      forbidding: ["read-committed"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "G-single-item",
      history: concurrent("append x 1, append y 1", "r x 1, r y _"),
      forbidding: ["snapshot-isolation", "repeatable-read", "serializable"],
      allowing: ["read-committed"]
    },
    {
      anomaly: "lost-update",
      history: serial("r x _, append x 1", "r x _, append x 2", "r x 12"),
      also: ["G-single-item"],
      forbidding: ["snapshot-isolation", "serializable"],
      allowing: ["read-committed"]
    },
    {
      anomaly: "G2-item",
      history: concurrent("r x _, append y 1", "r y _, append x 1"),
      forbidding: ["serializable", "repeatable-read"],
      allowing: ["snapshot-isolation"]
    },
    {
      anomaly: "G-single-item-process",
      history: registerHistory("0 runs append x 1", "0 runs r x _"),
      forbidding: ["strong-session-serializable"],
      allowing: ["serializable"]
    },
    {
      anomaly: "G-single-item-realtime",
      history: serial("append x 1", "r x _"),
      forbidding: ["strict-serializable"],
      allowing: ["strong-session-serializable"]
    },
    {
      anomaly: "internal",
      history: serial("append x 1", "r x 1, append x 2, r x 2", "append y 1, r x 12"),
      also: ["incompatible-order"],
      forbidding: ["read-atomic", "serializable"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "future-read",
      history: serial("r x 1, append x 1", "r x 1"),
      forbidding: ["read-committed", "read-atomic"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "incompatible-order",
      history: concurrent("append x 1", "append x 2", "r x 1", "r x 21"),
      forbidding: ["read-committed"],
      allowing: ["read-uncommitted"]
    },
    {
      anomaly: "duplicate-elements",
      history: serial("append x 1", "r x 11"),
      forbidding: ["read-uncommitted"],
      allowing: ["causal"]
    },
    {
      anomaly: "observed-transaction-vanishes",
      history: concurrent("append x 1, append y 1", "r x 1, r y _"),
      forbidding: ["monotonic-atomic-view"],
      allowing: ["read-committed"]
    }
  ])("names $anomaly, and the models that forbid it", ({ allowing, also = [], anomaly, forbidding, history }) => {
    for (const model of forbidding) {
      const found = anomalies(model, history)!
      assert.include(found, anomaly, model)
      assert.deepStrictEqual(
        found.filter((name) => name !== anomaly && !also.includes(name as AnomalyName)),
        [],
        model
      )
    }
    for (const model of allowing) {
      assert.isFalse(anomalies(model, history)!.includes(anomaly), model)
    }
  })

  it("finds no anomaly in serial transactions", () => {
    const history = serial("append x 1", "r x 1, append x 2, r x 12", "r y _, append y 1, append y 2", "r x 12, r y 12")
    const { anomalies, validity, warnings } = under("strict-serializable", history)
    assert.deepStrictEqual([validity, anomalies, warnings], [true, [], []])
  })

  it("treats an append of unknown outcome as committed only once it was read", () => {
    assert.isTrue(under("strict-serializable", later("r x 2", "r x 21")).validity)
    assert.isTrue(under("strict-serializable", later("r x 2", "r x 2")).validity)
    assert.isFalse(under("strict-serializable", later("r x 21", "r x 2")).validity)
  })

  it("returns unknown if the test appended an element twice", () => {
    const { anomalies, validity } = under("serializable", serial("append x 1", "append x 1", "r x 1"))
    assert.strictEqual(validity, "unknown")
    assert.strictEqual(
      anomalies[0]?.message,
      "T1 (entry 1) and T2 (entry 3) both claim to have appended 1 to key x, so that nobody can tell whose write was read."
    )
  })

  it("does not report a future read between two equal appends", () => {
    assert.deepStrictEqual(lost(serial("append x 1", "r x 1", "append x 1")), [])
  })

  it("warns of acknowledged appends that no list contains in the end", () => {
    const main = ["0 runs append x 1", "1 runs append x 2", "2 runs append x 3"]
    const history = registerHistory(...main, "0 runs r x 3").map((operation, index) =>
      Object.assign({}, operation, index < 2 * main.length ? {} : { final: true })
    )
    assert.deepStrictEqual(lost(history), [
      [
        "lost-write",
        "T1 (entry 1) appended 1 to key x and was acknowledged, but the final reads do not contain it: T2 (entry 7) " +
          "read [3] (the first of 2 lost appends).",
        [1, 7]
      ]
    ])
    assert.deepStrictEqual(lost(registerHistory(...main, "0 runs r x 123")), [])
  })

  it("does not call an append lost without final reads, since it may still follow the later appends of a list", () => {
    assert.deepStrictEqual(lost(registerHistory("0 runs append x 1", "1 runs append x 2", "0 runs r x 2")), [])
    const concurrent = ["0 begins append x 1", "1 runs append x 2", "0 commits append x 1", "0 runs r x 2"]
    assert.deepStrictEqual(lost(registerHistory(...concurrent)), [])
  })

  it("warns of lists that contain the appends of a transaction incompletely or in another order", () => {
    assert.deepStrictEqual(lost(serial("append x 1, append y 1, append x 2", "r x 2, r y 1")), [
      ["torn-transaction", "T1 (entry 1) appended 1 to key x before it appended 2, but T2 (entry 3) read [2].", [1, 3]]
    ])
    assert.strictEqual(lost(serial("append x 1, append x 2", "r x 21"))[0]?.[0], "torn-transaction")
    assert.deepStrictEqual(lost(serial("append x 1, append x 2", "r x 12")), [])
  })

  it("warns of elements whose append had not begun", () => {
    assert.deepStrictEqual(lost(serial("r x 1", "append x 1", "r x 1")), [
      [
        "future-read",
        "T1 (entry 1) read 1 in the list of key x before T2 (entry 3), which appended it, had begun.",
        [1, 2]
      ]
    ])
  })

  it("warns of two concurrent appends that exclude each other in either order", () => {
    const writers = concurrent("append y 1, r x _, append x 1", "append x 2, r y _")
    const [warning, ...others] = under("snapshot-isolation", writers).warnings
    assert.deepStrictEqual(others, [])
    assert.deepInclude(warning, {
      name: "PL-SI-cycle-exists",
      message:
        "T1 (entry 2), T2 (entry 3) depend on each other in a cycle, whatever the order of their writes. " +
        "If key x got 1 before 2: T1 appended 1 to key x before T2 appended 2; T2 read key y = [] before T1 appended 1. " +
        "If key x got 2 before 1: T1 read key x = [] before T2 appended 2; T2 appended 2 to key x before T1 appended 1."
    })
  })

  it("warns of elements that no transaction appended", () => {
    const { validity, warnings } = under("serializable", serial("append x 1", "r x 1", "r x 17", "r x 17"))
    assert.isTrue(validity)
    assert.deepStrictEqual(
      warnings.map(({ message, name, operations }) => [name, message, indices(operations)]),
      [["garbage-read", "T1 (entry 5) read 7 in the list of key x, which no client ever appended there.", [5]]]
    )
  })
})
