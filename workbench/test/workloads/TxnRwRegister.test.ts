import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { NotSupported, TxnConflict } from "../../../src/protocol/RpcError.ts"
import { type CompletedMicroOperation, type MicroOperation, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import type { AnomalyName, ConsistencyModelName } from "../../checkers/elle/ConsistencyModel.ts"
import type { ClientBinding, History } from "../../record/History.ts"
import { check, workload } from "../../workloads/TxnRwRegister.ts"
import { check as checkRun } from "../../workloads/Workloads.ts"
import { clientRuns, Steps } from "../support/checkers/elle/clientRuns.ts"
import { concurrent, indices, registerHistory, serial } from "../support/checkers/elle/registerHistory.ts"
import { loadRun } from "../support/stored-runs/recordedRuns.ts"
import { tinyHistory } from "../support/record/tinyHistory.ts"
import { answering, invokeAll, run, take, testNode } from "../support/workloads/testRun.ts"

const registerNode = () => {
  const registers = new Map<unknown, (typeof CompletedMicroOperation.Type)[2]>()
  return testNode(
    answering(Txn.txn, ({ txn }) =>
      Effect.sync(() => ({
        txn: txn.map((operation): CompletedMicroOperation => {
          const [f, key, value] = operation
          if (f === "r") {
            return [f, key, registers.get(key) ?? null]
          }
          registers.set(key, value)
          return operation
        })
      }))
    )
  )
}

type Transactions = ReadonlyArray<ReadonlyArray<MicroOperation>>

/** Statistics of a sequence of transactions. */
const figures = (transactions: Transactions) => {
  const all = transactions.flat()
  const keys = all.map(([, key]) => Number(key))
  const writes = all.filter(([f]) => f === "w")
  const windows = Array.from({ length: Math.floor(keys.length / 50) }, (_, index) =>
    keys.slice(50 * index, 50 * index + 50)
  )
  return {
    lengths: new Set(transactions.map((transaction) => transaction.length)),
    meanLength: all.length / transactions.length,
    writeShare: writes.length / all.length,
    largestValue: Math.max(...writes.map(([, , value]) => Number(value))),
    writesForNewKey: writes.length / Math.max(...keys),
    keysInWindow: windows.reduce((sum, window) => sum + new Set(window).size, 0) / windows.length
  }
}

const transactionsOf = (operations: ReadonlyArray<{ readonly value: unknown }>) =>
  operations.map(({ value }) => value as ReadonlyArray<MicroOperation>)

const longest = (maxTxnLength: number) =>
  Math.max(...transactionsOf(take(workload, 500, { maxTxnLength })).map(({ length }) => length))

describe("TxnRwRegister", () => {
  it.effect.each([
    { name: "rw-ok-strict-1", settings: { keyCount: 5 } },
    { name: "rw-ok-goA6c-1", settings: {} },
    { name: "rw-writeskew-si-1", settings: { keyCount: 4 } }
  ])("generates transactions like those of $name", ({ name, settings }) =>
    Effect.gen(function* () {
      const { history } = yield* loadRun(name)
      const recorded = transactionsOf(history.filter(({ f, type }) => f === "txn" && type === "invoke"))
      const theirs = figures(recorded)
      const ours = figures(transactionsOf(take(workload, recorded.length, settings)))
      assert.deepStrictEqual([...ours.lengths].toSorted(), [1, 2, 3, 4])
      assert.deepStrictEqual(ours.lengths.size, theirs.lengths.size)
      assert.strictEqual(ours.largestValue, theirs.largestValue)
      assert.closeTo(ours.meanLength, theirs.meanLength, 0.2)
      assert.closeTo(ours.writeShare, theirs.writeShare, 0.05)
      assert.closeTo(ours.writesForNewKey / theirs.writesForNewKey, 1, 0.15)
      assert.closeTo(ours.keysInWindow / theirs.keysInWindow, 1, 0.1)
    })
  )

  it("respects the maximum transaction length", () => {
    assert.strictEqual(longest(1), 1)
    assert.strictEqual(longest(8), 8)
  })

  it.effect("completes with the node's reply", () =>
    Effect.gen(function* () {
      const { history } = yield* run({ workload, connection: registerNode().connection, operations: 500 })
      const value = [
        ["r", 1, null],
        ["w", 1, 7],
        ["r", 1, null]
      ]
      assert.deepStrictEqual(yield* invokeAll(workload, registerNode().connection, [{ f: "txn", value }]), [
        {
          type: "ok",
          value: [
            ["r", 1, null],
            ["w", 1, 7],
            ["r", 1, 7]
          ]
        }
      ])
      assert.strictEqual(history.length, 1000)
      assert.isTrue(checkRun("txn-rw-register", history, { concurrency: 4, nodeCount: 1 }).validity)
    })
  )

  it.effect("reads all written keys on every node in the end, if asked to", () =>
    Effect.gen(function* () {
      const settings = { nodeIds: [NodeId.make("n0"), NodeId.make("n1")], finalReads: true }
      const { connection } = registerNode()
      const { final, main } = yield* run({ workload, connection, operations: 100, settings })
      const written = transactionsOf(main).flatMap((txn) => txn.flatMap(([f, key]) => (f === "w" ? [key] : [])))
      const read = transactionsOf(final.filter(({ process, type }) => type === "ok" && process === 1)).flat()
      assert.deepStrictEqual(new Set(final.map(({ process }) => process)), new Set([0, 1]))
      assert.isTrue(final.every((operation) => operation.final === true))
      assert.sameMembers(
        read.map(([, key]) => key),
        [...new Set(written)]
      )
      assert.isTrue(read.every(([f, , value]) => f === "r" && value !== null))
      assert.isAtMost(Math.max(...transactionsOf(final).map(({ length }) => length)), 4)
      assert.isEmpty((yield* run({ workload, connection, operations: 100 })).final)
    })
  )

  it.effect("abandons the final reads if a node does not answer", () =>
    Effect.gen(function* () {
      const { connection } = testNode(answering(Txn.txn, () => Effect.fail(new NotSupported({ text: "sorry" }))))
      const { final } = yield* run({ workload, connection, operations: 100, settings: { finalReads: true } })
      assert.strictEqual(final.length, 2)
    })
  )

  it.effect("fails when the node aborts the transaction", () =>
    Effect.gen(function* () {
      const node = testNode(answering(Txn.txn, () => Effect.fail(new TxnConflict({ text: "sorry" }))))
      assert.deepStrictEqual(yield* invokeAll(workload, node.connection, take(workload, 1)), [
        { type: "fail", error: ["txn-conflict", "sorry"] }
      ])
    })
  )
})

/** By default, each client has a node of its own. */
const apart: ClientBinding = { concurrency: 1000, nodeCount: 1000 }

const under = (model: ConsistencyModelName, history: History, binding = apart) =>
  check(history, { consistencyModels: [model], ...binding })

const anomalies = (model: ConsistencyModelName, history: History, binding = apart) =>
  under(model, history, binding).results.anomalyTypes ?? []

const warnings = (model: ConsistencyModelName, history: History, binding = apart) =>
  under(model, history, binding).warnings.map(({ name, operations }) => [name, indices(operations)])

// Neither transaction read the other's write.
const writeSkew = concurrent("r x _, w y 1", "r y _, w x 1")
const lostUpdate = serial("w x 1", "r x 1, w x 2", "r x 1, w x 3")
const circularInformation = concurrent("w x 1, r y 1", "w y 1, r x 1")
const readSkew = concurrent("w x 1, w y 1", "r x 1, r y _")
const longFork = concurrent("w x 1", "w y 1", "r x 1, r y _", "r x _, r y 1")
const abortedRead = registerHistory("0 begins w x 1", "1 runs r x 1", "0 aborts w x 1")
const intermediateRead = concurrent("w x 1, w x 2", "r x 1", "r x 2")
const nonRepeatableRead = serial("w x 1", "r x 1, r x 2", "w x 2")
const staleRead = serial("w x 1", "r x _")
const staleSession = registerHistory("0 runs w x 1", "0 runs r x _")

describe("TxnRwRegister", () => {
  describe("names the anomaly, and the models that forbid it", () => {
    it.each<{
      readonly anomaly: AnomalyName
      readonly history: History
      readonly also?: ReadonlyArray<AnomalyName>
      readonly forbidding: ReadonlyArray<ConsistencyModelName>
      readonly allowing: ReadonlyArray<ConsistencyModelName>
    }>([
      {
        anomaly: "G1a",
        history: abortedRead,
        // A failed transaction is not in the dependency graph, which is thus empty here.
        also: ["empty-transaction-graph"],
        forbidding: ["read-committed", "read-atomic", "causal-cerone", "snapshot-isolation"],
        allowing: []
      },
      {
        anomaly: "G1b",
        history: intermediateRead,
        forbidding: ["read-committed", "repeatable-read", "serializable"],
        allowing: ["read-uncommitted"]
      },
      {
        anomaly: "G1c",
        history: circularInformation,
        forbidding: ["read-committed", "monotonic-atomic-view", "repeatable-read", "strict-serializable"],
        allowing: ["read-uncommitted", "causal"]
      },
      {
        anomaly: "internal",
        history: nonRepeatableRead,
        forbidding: ["read-atomic", "causal-cerone", "snapshot-isolation", "serializable"],
        allowing: ["read-uncommitted", "read-committed", "monotonic-atomic-view", "repeatable-read"]
      },
      {
        anomaly: "lost-update",
        history: lostUpdate,
        also: ["G2-item"],
        forbidding: ["repeatable-read"],
        allowing: ["read-committed", "monotonic-atomic-view", "read-atomic", "causal"]
      },
      {
        anomaly: "G-single-item",
        history: readSkew,
        forbidding: ["consistent-view", "snapshot-isolation", "repeatable-read", "serializable"],
        allowing: ["read-committed", "read-atomic", "causal-cerone"]
      },
      {
        anomaly: "G-nonadjacent-item",
        history: longFork,
        forbidding: ["snapshot-isolation", "repeatable-read", "serializable"],
        allowing: ["read-committed", "consistent-view", "parallel-snapshot-isolation"]
      },
      {
        anomaly: "G2-item",
        history: writeSkew,
        forbidding: ["repeatable-read", "serializable", "conflict-serializable", "strict-serializable"],
        allowing: ["snapshot-isolation", "read-committed", "update-atomic"]
      },
      {
        anomaly: "G-single-item-process",
        history: staleSession,
        forbidding: ["strong-session-serializable", "strong-session-snapshot-isolation"],
        allowing: ["serializable", "strong-session-read-committed"]
      },
      {
        anomaly: "G-single-item-realtime",
        history: staleRead,
        forbidding: ["strict-serializable", "strong-serializable", "strong-snapshot-isolation"],
        allowing: ["strong-session-serializable", "serializable", "snapshot-isolation"]
      }
    ])("$anomaly", ({ anomaly, history, also = [], forbidding, allowing }) => {
      for (const model of forbidding) {
        const { anomalies, results, validity } = under(model, history)
        assert.isFalse(validity, model)
        assert.deepStrictEqual(results.anomalyTypes, [anomaly, ...also].toSorted(), model)
        assert.deepStrictEqual(
          anomalies.map(({ name }) => name),
          [anomaly, ...also].toSorted(),
          model
        )
      }
      for (const model of allowing) {
        // One client's order or none at all may leave nothing to judge.
        assert.notInclude(anomalies(model, history), anomaly, model)
      }
    })
  })

  it("finds a cycle over real time with more than one anti-dependency", () => {
    const reads = ["0 begins w x 1", "1 runs r x 1, r y _", "2 runs w y 1", "3 runs r x _", "0 commits w x 1"]
    assert.deepStrictEqual(anomalies("strict-serializable", registerHistory(...reads)), ["G-nonadjacent-item-realtime"])
    assert.isTrue(under("serializable", registerHistory(...reads)).validity)

    const skew = ["0 begins r y _, w x 1", "1 runs w y 1", "2 runs r x _", "0 commits r y _, w x 1"]
    assert.deepStrictEqual(anomalies("strict-serializable", registerHistory(...skew)), ["G2-item-realtime"])
    assert.isTrue(under("serializable", registerHistory(...skew)).validity)
  })

  it("finds a read from before its write began over real time", () => {
    const future = serial("r x 1", "w x 1")
    assert.deepStrictEqual(anomalies("strict-serializable", future), ["G1c-realtime"])
    assert.isTrue(under("serializable", future).validity)
  })

  it("explains a cycle step by step, with the evidence for each step", () => {
    const [example] = under("serializable", readSkew).anomalies
    assert.strictEqual(
      example?.message,
      "T1 (entry 2), T2 (entry 3): T1 wrote key x = 1, which T2 read; T2 read key y = null before T1 replaced it by 1; " +
        "so each of them would have to come before itself."
    )
    assert.deepStrictEqual(indices(example?.operations ?? []), [2, 3])

    const [stale] = under("strict-serializable", staleRead).anomalies
    assert.include(stale?.message, "T1 had ended before T2 began; T2 read key x = null before T1 replaced it by 1")
    assert.deepStrictEqual(indices(stale?.operations ?? []), [1, 2, 3])
  })

  it("shows the shortest of several cycles", () => {
    const history = concurrent(
      "r a _, w b 1",
      "r b _, w c 1",
      "r c _, w a 1",
      "r x _, w y 1",
      "r y _, w x 1",
      "r a 1, r b 1, r c 1, r x 1, r y 1"
    )
    const { anomalies, results } = under("serializable", history)
    assert.lengthOf((results.anomalies as { readonly "G2-item": ReadonlyArray<unknown> })["G2-item"], 2)
    assert.deepStrictEqual(
      anomalies.map(({ operations }) => indices(operations)),
      [[9, 10]]
    )
  })

  it("says which models the anomalies rule out", () => {
    const { results } = under("serializable", writeSkew)
    assert.deepStrictEqual(results.not, ["repeatable-read"])
    assert.deepStrictEqual(results.alsoNot, ["serializable", "strong-serializable", "strong-session-serializable"])
  })

  it("gives each anomaly in Maelstrom's form", () => {
    const { results } = under("read-committed", abortedRead)
    const [writer, reader] = [abortedRead[3], abortedRead[2]]
    assert.deepStrictEqual((results.anomalies as { readonly G1a: unknown }).G1a, [
      { op: reader, mop: ["r", "x", 1], writer }
    ])
  })

  it("treats a write after a read as the next version", () => {
    const history = concurrent("r y 1, w x 1, w y 2", "r x 1, r y 1")
    assert.deepStrictEqual(anomalies("serializable", history), ["G-single-item"])
  })

  it("names a write cycle by its reads, and still reports the cycle if the model allows those reads", () => {
    const history = concurrent("w x 1, r y 1, w y 2", "w y 1, r x 1, w x 2")
    assert.deepStrictEqual(anomalies("read-committed", history), ["G1c", "PL-1-cycle-exists"])
    assert.deepStrictEqual(anomalies("read-uncommitted", history), ["PL-1-cycle-exists"])
    const [example] = under("read-uncommitted", history).anomalies
    assert.include(example?.message, "T1 wrote key x = 1 before T2 replaced it by 2")
    assert.include(example?.message, "T2 wrote key y = 1 before T1 replaced it by 2")
    assert.deepStrictEqual(indices(example?.operations ?? []), [2, 3])
  })

  it("orders the versions of each key by session if the model guarantees that order", () => {
    const crossed = registerHistory(
      "0 begins w x 1, w y 2",
      "1 begins w x 2, w y 1",
      "0 commits w x 1, w y 2",
      "1 commits w x 2, w y 1",
      "0 runs r x 2",
      "1 runs r y 2"
    )
    assert.isEmpty(under("serializable", crossed).warnings)
    assert.isNotEmpty(under("strong-session-serializable", crossed).warnings)
  })

  it("treats a crashed transaction's writes as possible, and ignores its reads", () => {
    const history = registerHistory(
      "0 begins r x _, w y 1",
      "0 crashes r x _, w y 1",
      "1 runs w x 1",
      "2 runs r x 1, r y 1",
      "3 begins w x 2"
    )
    assert.isTrue(under("strict-serializable", history).validity)
  })

  it("returns unknown for a history without dependencies", () => {
    const { anomalies, validity } = under("serializable", serial("w x 1", "w y 1"))
    assert.strictEqual(validity, "unknown")
    assert.deepStrictEqual(
      anomalies.map(({ message, name }) => [name, message]),
      [["empty-transaction-graph", "No transaction that succeeded depends on any other, so nothing was tested."]]
    )
    assert.isTrue(under("serializable", serial("r x _, w x 1")).validity)
  })

  it("returns unknown if a value that two transactions wrote is read", () => {
    const { anomalies, results, validity } = under("read-committed", serial("w x 1", "w x 1", "r x 1"))
    assert.deepStrictEqual([validity, results.validity], ["unknown", "unknown"])
    assert.deepStrictEqual(indices(anomalies[0]?.operations ?? []), [1, 3])
  })

  it("treats a value as intermediate if the request overwrites it, even for a read in the same transaction", () => {
    const byAnother = registerHistory("0 begins w x 1, w x 2", "0 commits w x 7, w x 2", "1 runs r x 1")
    assert.include(anomalies("read-committed", byAnother), "G1b")
    const byItself = registerHistory("0 begins w x 1, r x _, w x 2", "0 commits w x 7, r x 1, w x 2")
    assert.include(anomalies("read-committed", byItself), "G1b")
    const withoutWrites = registerHistory("0 begins w x 1, r x _, w x 2", "0 commits r x 1")
    assert.include(
      under("read-committed", withoutWrites).anomalies.map(({ message }) => message),
      "T1 (entry 1) was asked to write key x = 1 and then to change it, and its answer does not have both writes, but it read the intermediate value."
    )
    const unchanged = registerHistory("0 begins w x 1, r x _, w x 2", "0 commits w x 1, r x 1, w x 2")
    assert.notInclude(anomalies("read-committed", unchanged), "G1b")
  })

  describe("finds anomalies that Maelstrom misses:", () => {
    it("a write that came back with another value", () => {
      const history = tinyHistory([0, "invoke", "txn", [["w", "x", 1]]], [0, "ok", "txn", [["w", "x", 5]]])
      assert.deepStrictEqual(warnings("read-committed", history), [["changed-write", [0, 1]]])
    })

    it("a transaction that came back with other micro-operations", () => {
      const asked = [
        ["r", "x", null],
        ["w", "y", 1]
      ]
      for (const answered of [[], asked.toReversed(), [...asked, ["r", "x", null]], "ok", [["r", "x", null], null]]) {
        const history = tinyHistory([0, "invoke", "txn", asked], [0, "ok", "txn", answered])
        assert.deepStrictEqual(warnings("read-committed", history), [["changed-transaction", [0, 1]]])
      }
    })

    it("a value that no transaction wrote, reported once", () => {
      const history = serial("w x 1", "r x 7", "r x 7", "r x 1")
      assert.deepStrictEqual(warnings("read-committed", history), [["garbage-read", [3]]])
    })

    it("a value that was read before it was written", () => {
      assert.deepStrictEqual(warnings("read-committed", serial("r x 1", "w x 1")), [["future-read", [1, 2]]])
      assert.deepStrictEqual(warnings("read-committed", serial("r x 1, w x 1")), [["future-read", [0, 1]]])
      assert.deepStrictEqual(warnings("read-committed", concurrent("r x 1", "w x 1")), [])
    })

    it("a value that was read before it was written, ahead of the cyclic versions that follow from it", () => {
      const history = serial("r x 2, w x 1", "r x 1, w x 2")
      assert.deepStrictEqual(
        under("read-committed", history).anomalies.map(({ name }) => name),
        ["future-read", "G1c", "cyclic-versions"]
      )
      assert.deepStrictEqual(warnings("read-committed", history), [])
    })

    it("a value that a transaction read before it wrote it, ahead of the cycle with itself that follows", () => {
      const { anomalies } = under("strict-serializable", serial("r x 1, w x 1", "r x 1"))
      const ofOne = anomalies.filter(({ operations }) => !operations.some(({ index }) => index > 1))
      assert.deepStrictEqual(
        ofOne.map(({ message }) => message),
        [
          "T1 (entry 1) read key x = 1 before it wrote this value itself.",
          "T1 (entry 1): T1 wrote key x = 1, which T1 read; so it would have to come before itself."
        ]
      )
    })

    it("a key that changes from null to a value within a transaction, if the model forbids it", () => {
      const history = concurrent("w x 1", "r x _, r x 1")
      assert.deepStrictEqual(warnings("snapshot-isolation", history), [["internal", [3]]])
      assert.deepStrictEqual(warnings("read-committed", history), [])
    })

    it("a transaction that did not see its own write, unless another one may have replaced it", () => {
      const wrong = ["w x 2, r x _", "w x 2, r x 1", "w x 2, w x 3, r x 2"]
      for (const transaction of wrong) {
        for (const model of ["read-uncommitted", "read-committed"] as const) {
          assert.deepStrictEqual(warnings(model, serial("w x 1", transaction)), [["internal", [3]]], transaction)
        }
      }
      assert.deepStrictEqual(warnings("read-uncommitted", concurrent("w x 1", "w x 2, r x 1")), [])
      const [asked, answered] = [1, 2].map((value) => [
        ["w", "x", value],
        ["r", "x", 1]
      ])
      const changed = tinyHistory([0, "invoke", "txn", asked], [0, "ok", "txn", answered])
      assert.deepStrictEqual(warnings("read-uncommitted", changed), [["changed-write", [0, 1]]])
    })

    describe("with all inferable dependencies", () => {
      it("interleaved writes, from the intermediate versions that transactions read", () => {
        const history = registerHistory(
          "0 begins w x 1, r x _, w x 3",
          "1 begins r x _, w x 2, r x _, w x 4",
          "0 commits w x 1, r x 2, w x 3",
          "1 commits r x 1, w x 2, r x 3, w x 4"
        )
        assert.deepStrictEqual(anomalies("read-uncommitted", history), [])
        assert.deepStrictEqual(warnings("read-uncommitted", history), [["G0", [2, 3]]])
        assert.strictEqual(
          under("read-uncommitted", history).warnings[0]?.message,
          "T1 (entry 2), T2 (entry 3): T1 wrote key x = 1 before T2 replaced it by 2; T2 wrote key x = 2 before " +
            "T1 replaced it by 3; so each of them would have to come before itself."
        )
      })

      it("no anomaly if writes were not interleaved, even if intermediate versions were read", () => {
        const history = concurrent("w x 1, w x 2", "r x 1, r x 2, w x 3", "r x 3, r x 1")
        assert.deepStrictEqual(warnings("read-uncommitted", history), [])
      })

      it("circular information flow through reads after a transaction's own writes", () => {
        const history = concurrent("w x 1, r x 2, w x 3", "w x 2, r x 3", "r x 3")
        assert.deepStrictEqual(anomalies("read-committed", history), [])
        assert.deepStrictEqual(warnings("read-committed", history), [["G1c", [3, 4]]])
      })

      it("a stale read, if the model makes each key linearizable or sequentially consistent", () => {
        const stale = serial("w x 1", "w x 2", "r x 1")
        assert.deepStrictEqual(anomalies("strict-serializable", stale), [])
        assert.deepStrictEqual(warnings("strict-serializable", stale), [["cyclic-versions", [1, 3, 5]]])
        assert.deepStrictEqual(warnings("strong-session-serializable", stale), [])
        const session = registerHistory("0 runs w x 1", "0 runs w x 2", "0 runs r x 1")
        assert.deepStrictEqual(warnings("strong-session-serializable", session), [["cyclic-versions", [1, 3, 5]]])
        assert.deepStrictEqual(warnings("serializable", session), [])
      })
    })

    describe("dirty writes", () => {
      const oneNode = { concurrency: 4, nodeCount: 1 }
      // Enough reads that would show it if reads were stale.
      const regularReads = Array.from({ length: 200 }, (_, turn) => [
        `0 runs w z ${turn + 1}`,
        `1 runs r z ${turn + 1}`,
        `2 runs r z ${turn + 1}`
      ]).flat()
      const crossed = [
        "0 begins w x 1, w y 1",
        "1 begins w x 2, w y 2",
        "0 commits w x 1, w y 1",
        "1 commits w x 2, w y 2",
        "2 runs r x 1",
        "3 runs r y 2"
      ]

      it("if different writers win on different keys", () => {
        const history = registerHistory(...regularReads, ...crossed)
        const [anomaly, ...others] = under("read-uncommitted", history, oneNode).warnings
        assert.deepStrictEqual([anomaly?.name, others], ["G0", []])
        assert.strictEqual(
          anomaly?.message,
          "T1 (entry 1202), T2 (entry 1203): key y went from T1's 1, in place at entry 1202, to T2's 2, current at entry 1206; " +
            "key x went from T2's 2, in place at entry 1203, to T1's 1, current at entry 1204; so their writes were interleaved."
        )
        assert.deepStrictEqual(indices(anomaly?.operations ?? []), [1202, 1203, 1204, 1206])
      })

      it("not from reads that agree on the order of the writers", () => {
        const agreeing = [...crossed.slice(0, 4), "2 runs r x 2", "3 runs r y 2"]
        assert.deepStrictEqual(warnings("read-uncommitted", registerHistory(...regularReads, ...agreeing), oneNode), [])
      })

      it("not if reads went back to an earlier version anywhere", () => {
        const stale = registerHistory(...regularReads, "1 runs r z 199", ...crossed)
        assert.deepStrictEqual(warnings("read-uncommitted", stale, oneNode), [])
        const empty = registerHistory(...regularReads, "1 runs r z _", ...crossed)
        assert.deepStrictEqual(warnings("read-uncommitted", empty, oneNode), [])
      })

      it("not from a few reads", () => {
        assert.deepStrictEqual(warnings("read-uncommitted", registerHistory(...crossed), oneNode), [])
      })

      it("not from the times of writes or reads at several nodes", () => {
        const history = registerHistory(...regularReads, ...crossed)
        assert.deepStrictEqual(warnings("read-uncommitted", history, { concurrency: 4, nodeCount: 2 }), [])
        assert.deepStrictEqual(warnings("read-uncommitted", history), [])
      })

      it("at one of several nodes, from reads of all versions there", () => {
        const seen = registerHistory(
          ...regularReads.map((line) => (line.startsWith("1") ? line.replace("1", "2") : line)),
          ...crossed.slice(0, 4),
          "2 runs r x 2, r y 1",
          "0 runs r x 1, r y 2"
        )
        const twoNodes = { concurrency: 4, nodeCount: 2 }
        assert.deepStrictEqual(
          under("read-uncommitted", seen, twoNodes).warnings.map(({ name }) => name),
          ["G0"]
        )
      })
    })
  })

  it.prop("accepts every history of a serial store, under every model", [Steps], ([steps]) => {
    const { anomalies, validity, warnings } = under("strict-serializable", clientRuns(steps))
    assert.deepStrictEqual([validity, anomalies, warnings], [true, [], []])
  })

  it.prop("notices if one read of a serial store is stale", [Steps], ([steps]) => {
    const runs = clientRuns(steps)
    const stale = registerHistory("8 runs w a 1000", "8 runs r a _")
    const history = runs.concat(stale.map((entry) => Object.assign({}, entry, { index: runs.length + entry.index })))
    assert.isFalse(under("strict-serializable", history).validity)
  })

  it.prop(
    "never accepts under a stronger model a history that a weaker model rejects",
    [Steps, Schema.Boolean],
    ([steps, delayed]) => {
      const history = clientRuns(steps, { delayed })
      const models = [
        "strict-serializable",
        "serializable",
        "snapshot-isolation",
        "read-committed",
        "read-uncommitted"
      ] as const
      const verdicts = models.map((model) => under(model, history).validity)
      assert.deepStrictEqual(
        verdicts,
        verdicts.toSorted((left, right) => Number(left) - Number(right))
      )
    }
  )
})

/** The warnings about a history that Maelstrom calls valid. */
const warningsOf = (model: ConsistencyModelName, history: History) => {
  const { validity, warnings } = under(model, history)
  assert.isTrue(validity)
  return warnings.map(({ message, name, operations }) => [name, message, indices(operations)])
}

describe("the order of writes", () => {
  it("is tried both ways", () => {
    const history = registerHistory(
      "0 begins w y 1, w x 2",
      "1 begins r x _, w x 1",
      "0 commits w y 1, w x 2",
      "1 commits r x _, w x 1",
      "2 runs r x 1, r y 1"
    )
    assert.deepStrictEqual(warningsOf("serializable", history), [
      [
        "PL-SI-cycle-exists",
        "T1 (entry 2), T2 (entry 3), T3 (entry 5) depend on each other in a cycle, whatever the order of their writes. " +
          "If key x got 2 before 1: T1 wrote key x = 2 before T2 replaced it by 1; T2 read key x = null before T1 " +
          "replaced it by 2. If key x got 1 before 2: T1 wrote key y = 1, which T3 read; T3 read key x = 1 before T1 " +
          "replaced it by 2.",
        [2, 3, 5]
      ]
    ])
  })

  it("is searched without an error if a key gets the same value twice", () => {
    const history = serial("w x _", "w x 1, w y 1", "w y 2, w x _")
    assert.deepStrictEqual(warningsOf("repeatable-read", history), [])
  })

  it("includes writes of unknown outcome that were read", () => {
    const history = registerHistory(
      "1 begins r x",
      "0 begins w y 1, w x 1",
      "1 commits r x 1",
      "0 crashes w y 1, w x 1",
      "2 runs r y _"
    )
    assert.deepStrictEqual(warningsOf("strict-serializable", history), [
      [
        "G-single-item-realtime",
        "T1 (entry 3), T2 (entry 2), T3 (entry 5): T1 wrote key x = 1, which T2 read; T2 had ended before T3 began; " +
          "T3 read key y = null before T1 replaced it by 1; so each of them would have to come before itself.",
        [2, 3, 4, 5]
      ]
    ])
  })
})
