import { assert, describe, it } from "@effect/vitest"
import type { ConsistencyModelName } from "../../checkers/elle/ConsistencyModel.ts"
import * as Overlooked from "../../checkers/Overlooked.ts"
import * as TestReport from "../../plan/TestReport.ts"
import { judgeWithEvidence } from "../../run/judgeWithEvidence.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

type Entries = ReadonlyArray<TinyEntry>

interface Case {
  readonly what: string
  readonly name: string
  readonly workload: WorkloadName
  readonly model?: ConsistencyModelName
  readonly entries: ReadonlyArray<Entries>
  /** Whether a right system can show this in the history of another tool. */
  readonly needsOurClients?: true
}

const judged = ({ entries, model = "read-uncommitted", workload }: Case, isForeign = false) => {
  const options = TestOptions.make({ nodeCount: 1, concurrency: 4, consistencyModels: [model] })
  const record = { history: tinyHistory(...entries.flat()), journal: [], originNanos: 0, logs: {} }
  const { anomalies, remarks, result, warnings } = judgeWithEvidence(workloads[workload], options, record, {
    isForeign
  })
  return {
    verdict: TestReport.verdict({ ...result, anomalies }),
    ofMaelstrom: result.results.validity,
    anomalies: anomalies.map(({ name }) => name),
    warnings: warnings.map(({ name }) => name),
    remarks
  }
}

const ended = (type: "fail" | "info", f: string, value: unknown, more: object): Entries => [
  [0, "invoke", f, value],
  [0, type, f, value, { ...more }]
]

/** A transaction such as `w x 1, r y 2`, as its client asked for it, and as it came back. */
const txn = (process: number, ...steps: ReadonlyArray<readonly [string, string, unknown]>): Entries =>
  ok(
    process,
    "txn",
    steps.map(([f, key, value]) => [f, key, f === "r" ? null : value]),
    steps
  )

const overlapping = (...operations: ReadonlyArray<Entries>): Entries =>
  [0, 1].flatMap((end) => operations.map((operation) => operation[end]!))

/** Transactions that depend on each other, without which Elle has no verdict. */
const registers = [txn(3, ["w", "z", 1]), txn(3, ["r", "z", 1])].flat()
const lists = [txn(3, ["append", "z", 1]), txn(3, ["r", "z", [1]])].flat()

const send = (offset: number, value: number) => ok(3, "send", [["send", "k", value]], [["send", "k", [offset, value]]])
const assign = (process: number, more = {}) => ok(process, "assign", ["k"], ["k"], more)
const poll = (process: number, ...offsets: ReadonlyArray<number>) =>
  ok(process, "poll", [["poll"]], [["poll", { k: offsets.map((offset) => [offset, offset]) }]])
const refusedPoll = ended("fail", "poll", [["poll"]], { error: ["temporarily-unavailable", "busy"] })

/** Three records, and a consumer that reads them all in the end. */
const log = (...between: ReadonlyArray<Entries>): ReadonlyArray<Entries> => [
  ...[1, 2, 3].map((offset) => send(offset, offset)),
  ...between,
  assign(2, { "seek-to-beginning": true }),
  poll(2, 1, 2, 3)
]

const set = (...read: ReadonlyArray<unknown>) => [
  ok(0, "broadcast", 1),
  ok(0, "read", null, read),
  ok(0, "broadcast", 2),
  ok(0, "read", null, [1, 2])
]

const register = [ok(0, "write", [0, 1]), ok(0, "read", [0, null], [0, 1]), ok(0, "cas", [0, [1, 2]])].flat()

const proofs: ReadonlyArray<Case> = [
  {
    what: "a key that is denied after its write",
    name: "wrong-refusal",
    workload: "lin-kv",
    entries: [register, ended("fail", "read", [0, null], { error: ["key-does-not-exist", ""] })]
  },
  {
    what: "a refused cas whose condition holds",
    name: "wrong-refusal",
    workload: "lin-kv",
    entries: [register, ended("fail", "cas", [0, [2, 3]], { error: ["precondition-failed", ""] })]
  },
  { what: "a value that is never sent", name: "phantom", workload: "broadcast", entries: set(1, 9) },
  {
    what: "a value that is sent later",
    name: "phantom",
    workload: "broadcast",
    entries: set(1, 2),
    needsOurClients: true
  },
  { what: "a number as a text", name: "wrong-type", workload: "broadcast", entries: set("1") },
  {
    what: "a reply without its field",
    name: "malformed-reply",
    workload: "broadcast",
    entries: [...set(1), ended("info", "read", null, { exception: true, error: ["malformed-rpc-response", "no list"] })]
  },
  {
    what: "an invented value",
    name: "garbage-read",
    workload: "txn-rw-register",
    entries: [registers, txn(0, ["r", "x", 7])]
  },
  {
    what: "a 0 for a register without a value",
    name: "garbage-read",
    workload: "txn-rw-register",
    entries: [registers, txn(0, ["r", "x", 0])],
    needsOurClients: true
  },
  {
    what: "a read of a later transaction's write",
    name: "future-read",
    workload: "txn-rw-register",
    entries: [txn(0, ["r", "x", 1]), txn(1, ["w", "x", 1])],
    needsOurClients: true
  },
  {
    what: "a write that comes back with another value",
    name: "changed-write",
    workload: "txn-rw-register",
    entries: [registers, ok(0, "txn", [["w", "x", 1]], [["w", "x", 2]])]
  },
  {
    what: "a reply that lacks a step",
    name: "changed-transaction",
    workload: "txn-rw-register",
    entries: [registers, ok(0, "txn", [["w", "x", 1]], [])]
  },
  {
    what: "a register that changes within a transaction",
    name: "internal",
    workload: "txn-rw-register",
    model: "read-atomic",
    entries: [registers, overlapping(txn(0, ["r", "x", null], ["r", "x", 1]), txn(1, ["w", "x", 1]))]
  },
  {
    what: "a list with the second append of a transaction alone",
    name: "torn-transaction",
    workload: "txn-list-append",
    entries: [lists, txn(0, ["append", "x", 1], ["append", "x", 2]), txn(1, ["r", "x", [2]])]
  },
  {
    what: "two readers that each see another of two atomic writes last",
    name: "fractured-read",
    workload: "txn-rw-register",
    model: "serializable",
    entries: [
      txn(0, ["w", "x", 1], ["w", "y", 1]),
      txn(1, ["w", "x", 2], ["w", "y", 2]),
      txn(2, ["r", "x", 1], ["r", "y", 2])
    ]
  },
  {
    what: "a long fork that needs the order of blind writes",
    name: "PL-SI-cycle-exists",
    workload: "txn-rw-register",
    model: "snapshot-isolation",
    entries: [
      txn(0, ["w", "x", 1]),
      txn(0, ["w", "x", 2]),
      txn(0, ["w", "y", 1]),
      txn(0, ["w", "y", 2]),
      ...[1, 2].flatMap((x) => [1, 2].map((y) => txn(1, ["r", "x", x], ["r", "y", y])))
    ]
  },
  {
    what: "a read that misses a write which ended before it, but follows an older write",
    name: "cyclic-versions",
    workload: "txn-rw-register",
    model: "strict-serializable",
    entries: [txn(0, ["w", "x", 1]), txn(1, ["w", "x", 2]), txn(2, ["r", "x", 1])]
  },
  {
    what: "a skip after an empty poll",
    name: "poll-skip",
    workload: "kafka",
    entries: log(assign(0), poll(0, 1), poll(0), poll(0, 3)),
    needsOurClients: true
  },
  {
    what: "a step back after an empty poll",
    name: "nonmonotonic-poll",
    workload: "kafka",
    entries: log(assign(0), poll(0, 1, 2), poll(0), poll(0, 1, 2)),
    needsOurClients: true
  },
  {
    what: "a first poll beyond every commit",
    name: "commit-skip",
    workload: "kafka",
    entries: log(assign(0), poll(0, 3)),
    needsOurClients: true
  },
  {
    what: "a log that was not asked for",
    name: "unassigned-poll",
    workload: "kafka",
    entries: log(poll(0, 1)),
    needsOurClients: true
  },
  {
    what: "a listed offset beyond a record that no client has polled",
    name: "phantom-commit",
    workload: "kafka",
    entries: log(assign(0, { committed: { k: 2 } }))
  },
  {
    what: "a client's second record before its first",
    name: "nonmonotonic-send",
    workload: "kafka",
    entries: [send(2, 2), ok(3, "assign", ["j"]), send(1, 1), assign(2), poll(2, 1, 2)]
  }
]

describe("a history that proves a wrong answer", () => {
  it.each(proofs)("is invalid, although Maelstrom accepts it: $what", (each) => {
    const { anomalies, ofMaelstrom, remarks, verdict } = judged(each)
    assert.deepStrictEqual([verdict, ofMaelstrom, anomalies], ["invalid", true, [each.name]])
    assert.include(remarks, Overlooked.remark)
  })

  it.each(proofs)("is invalid for another tool too, unless that tool may explain it: $what", (each) => {
    const { verdict, warnings } = judged(each, true)
    assert.deepStrictEqual(
      [verdict, warnings.includes(each.name)],
      each.needsOurClients ? ["valid", true] : ["invalid", false]
    )
  })

  it("is not said to pass Maelstrom if a list has an invented element, which Maelstrom cannot judge", () => {
    const entries = [lists, txn(0, ["r", "x", [0]])]
    for (const isForeign of [false, true]) {
      const found = judged({ what: "", name: "", workload: "txn-list-append", entries }, isForeign)
      assert.deepInclude(found, { verdict: "invalid", anomalies: ["garbage-read"], remarks: [] })
    }
  })

  it("is invalid if Maelstrom has no verdict, and is then not said to pass Maelstrom", () => {
    const found = judged({ what: "", name: "", workload: "txn-rw-register", entries: [txn(0, ["r", "x", 7])] })
    assert.deepInclude(found, { verdict: "invalid", ofMaelstrom: "unknown", remarks: [] })
  })
})

describe("a history that a right node can show", () => {
  it.each<Case>([
    { what: "a value twice", name: "duplicated", workload: "broadcast", entries: set(1, 1) },
    {
      what: "an old read",
      name: "forgotten",
      workload: "broadcast",
      entries: [...set(1), ok(0, "read", null, [1]), ok(0, "read", null, [1, 2])]
    },
    {
      what: "a read that misses its own transaction's write under a weak model",
      name: "internal",
      workload: "txn-rw-register",
      entries: [registers, txn(0, ["w", "x", 1], ["r", "x", null])]
    },
    {
      what: "a completion without a value",
      name: "changed-transaction",
      workload: "txn-rw-register",
      entries: [registers, ok(0, "txn", [["w", "x", 1]], null)]
    },
    {
      what: "the first offset of a log, listed without a commit",
      name: "phantom-commit",
      workload: "kafka",
      entries: log(assign(0, { committed: { k: 1 } }))
    },
    {
      what: "a listed offset that a failed poll may have committed",
      name: "phantom-commit",
      workload: "kafka",
      entries: log(assign(0), refusedPoll, assign(1, { committed: { k: 3 } }), poll(1, 3))
    }
  ])("is valid, with a warning: $what", (each) => {
    const { verdict, warnings } = judged(each)
    assert.strictEqual(verdict, "valid")
    assert.include(warnings, each.name)
  })

  it("has no finding if a client polls a log that a reply has named without records", () => {
    const found = judged({ what: "", name: "", workload: "kafka", entries: log(poll(0), poll(0, 1, 2, 3)) })
    assert.deepInclude(found, { verdict: "valid", warnings: [] })
  })

  it("has no torn transaction if two transactions append the same element", () => {
    const both = txn(0, ["append", "x", 1], ["append", "x", 2])
    const entries = [txn(1, ["append", "x", 2]), txn(1, ["r", "x", [2]]), both]
    assert.deepInclude(judged({ what: "", name: "", workload: "txn-list-append", entries }), {
      verdict: "unknown",
      warnings: []
    })
  })
})
