import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as crdt from "../../src/challenges/4-counter/other-authors/crdt.ts"
import * as replicated from "../../src/challenges/5-log/alternatives/replicated.ts"
import * as inMemory from "../../src/challenges/5-log/inMemory.ts"
import * as leaderless from "../../src/challenges/5-log/leaderless.ts"
import { Counter, Kafka } from "../../src/protocol/WorkloadCalls.ts"
import type { NodeLayer } from "../../src/services/node/NodeProgram.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

/** A cluster that starts with the journals in a folder of `journals`. */
const startWith = Effect.fnUntraced(function* (layer: NodeLayer, folder: string, file: string, nodes: number) {
  yield* TestClock.setTime(Date.UTC(2027, 0))
  const cluster = yield* TestCluster.start(layer, { nodes, durability: "synced" })
  yield* Effect.forEach(cluster.nodeIds, cluster.crash)
  for (const id of cluster.nodeIds) {
    cluster.disk(id).write(file, readFileSync(`${import.meta.dirname}/journals/${folder}/${id}/${file}`))
    assert.strictEqual((yield* cluster.restart(id)).type, "init_ok")
  }
  yield* TestClock.adjust("5 seconds")
  return cluster
})

const recordsOf = (cluster: TestCluster.TestCluster, id: string, key: string) =>
  Effect.map(cluster.call(id, Kafka.poll, { offsets: { [key]: 0 } }), ({ msgs }) => msgs[key] ?? [])

describe("a node that starts with a journal of c7578160", () => {
  it.effect("has the records of its log", () =>
    Effect.gen(function* () {
      const cluster = yield* startWith(leaderless.layer, "5c-c7578160", "log.log", 1)
      assert.deepStrictEqual(yield* recordsOf(cluster, "n0", "k"), [
        [0, 7],
        [1, 8]
      ])
    })
  )
})

// In each of three incarnations, every node got a request, such as to append "n0 1". So there are checkpoints too.
describe("nodes that start with journals of e12a08c5", () => {
  it.effect.each([
    { folder: "5a", layer: inMemory.layer, nodes: 1 },
    { folder: "5c-leaderless", layer: leaderless.layer, nodes: 2 },
    { folder: "5c-replicated", layer: replicated.layer, nodes: 2 }
  ])("have all records and commits, and append after them: $folder", ({ folder, layer, nodes }) =>
    Effect.gen(function* () {
      const cluster = yield* startWith(layer, folder, "log.log", nodes)
      yield* cluster.call("n0", Kafka.send, { key: "a", msg: "new" })
      yield* TestClock.adjust("1 second")
      const stored = [1, 2, 3].flatMap((incarnation) => cluster.nodeIds.map((id) => `${id} ${incarnation}`))
      for (const id of cluster.nodeIds) {
        const records = (yield* recordsOf(cluster, id, "a")).map(([, record]) => record)
        assert.sameMembers(records.slice(0, -1), stored)
        assert.strictEqual(records.at(-1), "new")
        assert.deepStrictEqual(yield* cluster.call(id, Kafka.list_committed_offsets, { keys: ["a"] }), {
          offsets: { a: 3 }
        })
      }
    })
  )

  it.effect("recognise a forwarded send that is in a checkpoint", () =>
    Effect.gen(function* () {
      const cluster = yield* startWith(replicated.layer, "5c-replicated", "log.log", 2)
      const duplicate = { type: "forward_send", key: "a", msg: "n1 1", name: "n1-10codzc8qh-1" }
      assert.strictEqual((yield* cluster.askAs("n1", "n0", duplicate)).offset, 1)
    })
  )

  it.effect("have the totals of all incarnations", () =>
    Effect.gen(function* () {
      const cluster = yield* startWith(crdt.layer("grow-only"), "4-crdt", "totals.log", 2)
      assert.deepStrictEqual(yield* cluster.call("n1", Counter.read, {}), { value: 1 + 2 + 3 + 10 + 20 + 30 })
    })
  )
})
