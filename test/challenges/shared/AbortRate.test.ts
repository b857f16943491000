import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Random } from "effect"
import { TestClock } from "effect/testing"
import { challenges } from "../../../src/challenges/registry.ts"
import { withAborts } from "../../../src/challenges/shared/AbortRate.ts"
import type { NodeProgram } from "../../../src/index.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const all = challenges
  .filter(({ workload }) => workload.startsWith("txn-"))
  .flatMap(({ id, strategies, workload }) =>
    Object.entries(strategies).map(([name, { layer }]) => ({
      name: `${id} ${name}`,
      layer,
      f: workload === "txn-rw-register" ? "w" : "append"
    }))
  )

const strategies = Array.dedupeWith(all, (a, b) => a.layer === b.layer)

const start = Effect.fnUntraced(function* (layer: NodeProgram.NodeLayer) {
  const cluster = yield* TestCluster.start(layer, { durability: "synced" })
  return { cluster, run: (...txn: ReadonlyArray<unknown>) => cluster.ask("n0", { type: "txn", txn }) }
})

describe("a transaction that aborts", () => {
  // A transaction of `append-available` does not read its own writes.
  it.effect.each(strategies.filter(({ name }) => !name.startsWith("append-available")))(
    "has run before, so it is refused if its reads of its own write are too long for a reply: $name",
    ({ f, layer }) =>
      Effect.gen(function* () {
        const { run } = yield* start(withAborts(layer, 1))
        isError(yield* run([f, "k", "x".repeat(1 << 20)], ...Array.replicate(["r", "k", null], 64)), 12, "longer")
      })
  )

  it.effect.each(strategies)("leaves its write in no reply, no message and no file: $name", ({ f, layer }) =>
    Effect.gen(function* () {
      const { cluster, run } = yield* start(withAborts(layer, 0.5))
      const values = Array.makeBy(12, (i) => `<${i}>`)
      const replies = yield* Effect.forEach(values, (value, key) => run([f, key, value]))
      const committed = values.filter((_, key) => replies[key]!.type === "txn_ok")
      assert.strictEqual(committed.length + replies.filter(({ code }) => code === 30).length, values.length)
      assert.isTrue(committed.length > 0 && committed.length < values.length)
      yield* TestClock.adjust("2 seconds")
      const read = JSON.stringify(yield* run(...values.map((_, key) => ["r", key, null])))
      const traces = JSON.stringify(cluster.sent) + cluster.nodeIds.map((id) => cluster.disk(id).readAll()).join()
      assert.deepStrictEqual(
        values.filter((value) => read.includes(value)),
        committed
      )
      assert.deepStrictEqual(
        values.filter((value) => traces.includes(value)),
        committed
      )
    }).pipe(Random.withSeed(1))
  )
})
