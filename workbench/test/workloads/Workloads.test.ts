import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import {
  Broadcast,
  Counter,
  Echo,
  GrowOnlySet,
  ListAppend,
  Txn,
  UniqueIds
} from "../../../src/protocol/WorkloadCalls.ts"
import type { Connection } from "../../world/clients/Client.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"
import { loadRun } from "../support/stored-runs/recordedRuns.ts"
import { tinyHistory } from "../support/record/tinyHistory.ts"
import { testLogs } from "../support/checkers/kafka/testLogs.ts"
import { testStore } from "../support/workloads/testStore.ts"
import { answering, run, shape, testNode } from "../support/workloads/testRun.ts"

const counter = () =>
  testNode(
    answering(Counter.add, () => Effect.succeed({})),
    answering(Counter.read, () => Effect.succeed({ value: 0 }))
  )

/**
 * A node that answers a workload in the right form, and a run of real Maelstrom without errors, where one is recorded.
 */
const cases: { readonly [name in WorkloadName]: readonly [node: () => { connection: Connection }, recorded?: string] } =
  {
    echo: [() => testNode(answering(Echo.echo, Effect.succeed)), "echo-ok-1"],
    "unique-ids": [() => testNode(answering(UniqueIds.generate, () => Effect.succeed({ id: 1 }))), "uid-ok-1"],
    broadcast: [
      () =>
        testNode(
          answering(Broadcast.broadcast, () => Effect.succeed({})),
          answering(Broadcast.read, () => Effect.succeed({ messages: [] }))
        ),
      "bc-ok-goA3d-1"
    ],
    "g-counter": [counter, "gc-double-1"],
    "pn-counter": [counter, "pn-ok-1"],
    // Maelstrom does not mark the final reads of this workload, so its entries have other keys.
    "g-set": [
      () =>
        testNode(
          answering(GrowOnlySet.add, () => Effect.succeed({})),
          answering(GrowOnlySet.read, () => Effect.succeed({ value: [] }))
        )
    ],
    kafka: [() => testNode(...testLogs().answers), "kafka-ok-goA5b-1"],
    "lin-kv": [() => testNode(...testStore()), "lin-ok-1"],
    "txn-list-append": [() => testNode(answering(ListAppend.txn, ({ txn }) => Effect.succeed({ txn }))), "la-ok-1"],
    "txn-rw-register": [() => testNode(answering(Txn.txn, ({ txn }) => Effect.succeed({ txn }))), "rw-ok-strict-1"]
  }

describe("Workloads", () => {
  it("are listed under their own names", () => {
    for (const [name, workload] of Object.entries(workloads)) {
      assert.strictEqual(workload.name, name)
    }
  })

  it.each([
    ["broadcast", "ok", "read", "1 2", "a list"],
    ["g-counter", "ok", "read", "7", "a number"],
    ["kafka", "invoke", "send", ["send", "1", 2], 'a list such as [["send", "1", 2]]'],
    ["kafka", "ok", "poll", [null], 'a list such as [["send", "1", 2]]'],
    ["txn-rw-register", "ok", "txn", "done", 'a list of micro-operations such as ["w", 1, 2]']
  ] as const)("name the form that the checker of %s expects of a value: %s %s %j", (name, type, f, value, form) => {
    const [operation] = tinyHistory([0, type, f, value])
    assert.strictEqual(workloads[name].misfit?.(operation!), form)
  })

  describe.each(Object.keys(cases) as ReadonlyArray<WorkloadName>)("%s", (name) => {
    const [node, recorded] = cases[name]
    const runOf = (seed: string) =>
      run({ workload: workloads[name], connection: node().connection, operations: 1000, seed })

    if (recorded !== undefined) {
      it.effect("records entries with the same keys as Maelstrom", () =>
        Effect.gen(function* () {
          const theirs = shape((yield* loadRun(recorded)).history)
          const { history } = yield* runOf("0")
          assert.deepStrictEqual(shape(history), theirs)
        })
      )
    }

    it.effect("gives the same history for the same seed", () =>
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* runOf("0"), yield* runOf("0"))
        assert.notDeepEqual((yield* runOf("0")).history, (yield* runOf("1")).history)
      })
    )
  })
})
