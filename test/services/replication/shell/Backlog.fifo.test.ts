import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import * as Rpc from "../../../../src/protocol/Rpc.ts"
import { Node } from "../../../../src/services/Node.ts"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as Replicated from "../../../../src/services/replication/Replicated.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import { RpcServer } from "../../../../src/protocol/Rpcs.ts"

const Add = Rpc.make("add", { request: { count: Schema.Int } })

const counter = Replicated.mergeable({
  initial: 0,
  item: Schema.String,
  apply: (count) => count + 1,
  element: Schema.Int,
  snapshot: (count) => [count],
  merge: (count, counts) => Math.max(count, ...counts)
})

describe("a node that catches up", () => {
  it.effect("lets its other fibers run between small parts of the backlog, and is sent each item once", () =>
    Effect.gen(function* () {
      /** The counts that another fiber of n1 has seen. */
      const seen = [0]
      const node = Effect.gen(function* () {
        const [{ id }, { handle }] = [yield* Node, yield* RpcServer]
        const state = yield* Replicated.gossip("items", counter)
        const append = state.submit(() => [{}, Option.some("an item")])
        yield* handle(Add, ({ count }) => Effect.as(Effect.replicateEffect(append, count), {}))
        const watch = Effect.andThen(
          state.changed,
          Effect.map(state.peek, (count) => id === "n1" && seen.push(count))
        )
        yield* Effect.forkScoped(Effect.forever(watch))
      })
      const cluster = yield* TestCluster.start(
        Layer.provide(Layer.effectDiscard(node), [Topology.layer(Topology.direct), Flush.layer(Flush.after(50))])
      )
      yield* TestClock.adjust("1 second")
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Add, { count: 2_500 })
      yield* TestClock.adjust("100 millis")
      yield* cluster.heal
      const before = cluster.sent.length
      yield* Effect.replicateEffect(TestClock.adjust("500 millis"), 20)

      assert.strictEqual(seen.at(-1), 2_500)
      assert.isAtMost(Math.max(...Array.zipWith(seen, seen.slice(1), (earlier, later) => later - earlier)), 100)
      assert.lengthOf(JSON.stringify(cluster.sent.slice(before)).match(/an item/g)!, 2_500)
    })
  )
})
