/** Follows the steps of `docs/raft.md` for replacing a disk, and shows the loss that they prevent. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { Ledger, layerOf } from "../../support/services/ledger.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const start = Effect.map(
  TestCluster.start(layerOf("Raft", "first"), { nodes: 3, durability: "synced" }),
  (cluster) => ({
    ...cluster,
    add: (node: string, id: number) => cluster.call(node, Ledger.add, { entry: { _tag: "Book", id } }),
    read: (node: string) =>
      Effect.map(cluster.call(node, Ledger.read, {}), ({ entries }) => entries.map(({ id }) => id))
  })
)

const election = TestClock.adjust("4 seconds")

describe("a node of Raft with a replaced disk", () => {
  it.effect("catches up while all other nodes run, so all disks can be replaced in turn", () =>
    Effect.gen(function* () {
      const { add, nodeIds, read, replaceDisk, restart } = yield* start
      const added: Array<number> = []
      for (const node of nodeIds) {
        yield* Effect.andThen(replaceDisk(node), election)
        for (const other of nodeIds.filter((id) => id !== node)) {
          yield* add(other, added.push(added.length + 1))
        }
        yield* Effect.andThen(restart(node), election)
        assert.deepStrictEqual(yield* read(node), added)
      }
    })
  )

  it.effect("loses a committed write if the only other node that has it is down", () =>
    Effect.gen(function* () {
      const { add, crash, read, replaceDisk, restart } = yield* start
      yield* Effect.all([add("n2", 1), crash("n2"), election, add("n0", 2), crash("n0")])
      yield* Effect.all([replaceDisk("n1"), restart("n1"), restart("n2"), election, restart("n0"), election])
      assert.deepStrictEqual(yield* read("n0"), [1])
    })
  )
})
