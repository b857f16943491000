import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Option } from "effect"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import type { Origin } from "../../../../src/services/replication/Replication.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Cluster from "../../../support/services/replication/Cluster.ts"

/** Milliseconds until an effect is done, or none after this many seconds. */
const timed = <A, E>(effect: Effect.Effect<A, E>, seconds: number) =>
  Effect.gen(function* () {
    const start = yield* Clock.currentTimeMillis
    const done = yield* Effect.timeoutOption(effect, seconds * 1000)
    return Option.isSome(done) ? (yield* Clock.currentTimeMillis) - start : undefined
  })

/** Nodes that have just started ask each other for reports, which mention items as well. */
const untilSettled = Effect.sleep("4 seconds")

describe("whenConfirmed", () => {
  it.effect("completes with the first message that confirms the item", () =>
    Cluster.run({ size: 3 }, (cluster) =>
      Effect.gen(function* () {
        const seq = yield* cluster.append(0, 1)
        const confirmed = yield* Effect.forkChild(timed(cluster.confirm(0, seq), 10))
        yield* Effect.sleep("50 millis")
        yield* cluster.append(1, 2)
        assert.strictEqual(yield* Fiber.join(confirmed), 70)
        // And at once from then on.
        assert.strictEqual(yield* timed(cluster.confirm(0, seq), 10), 0)
      })
    )
  )

  for (const [name, topology] of Object.entries({
    direct: Topology.direct,
    star: Topology.star,
    nobody: Topology.neighbours(() => ({ targets: [] }))
  })) {
    it.effect(`requests a confirmation after a second without one: ${name}`, () =>
      Cluster.run({ size: 3, topology }, (cluster) =>
        Effect.gen(function* () {
          yield* untilSettled
          const seq = yield* cluster.append(1, 1)
          assert.strictEqual(yield* timed(cluster.confirm(1, seq), 10), 1040)
        })
      )
    )
  }

  it.effect("requests a confirmation for every item, even for an item sent while it waited for another", () =>
    Cluster.run({ size: 2 }, (cluster) =>
      Effect.gen(function* () {
        yield* cluster.append(0, 1)
        yield* Effect.sleep("500 millis")
        yield* cluster.append(1, 2)
        yield* Effect.sleep("400 millis")
        const seq = yield* cluster.append(0, 3)
        assert.strictEqual(yield* timed(cluster.confirm(0, seq), 10), 1000 + 40)
      })
    )
  )

  it.effect("waits only as long as no peer is reachable", () =>
    Cluster.run({ size: 3 }, (cluster) =>
      Effect.gen(function* () {
        yield* cluster.cut([0], [1, 2])
        const seq = yield* cluster.append(0, 1)
        assert.isUndefined(yield* timed(cluster.confirm(0, seq), 20))
        yield* cluster.heal
        assert.isBelow((yield* timed(cluster.confirm(0, seq), 20))!, 3000)
      })
    )
  )

  it.effect("counts a node's own items in order, including unsent items", () =>
    Cluster.run({ size: 2, flush: Flush.after("1 second") }, (cluster) =>
      Effect.gen(function* () {
        yield* untilSettled
        assert.deepStrictEqual(yield* Effect.forEach([7, 8, 9], (item) => cluster.append(0, item)), [0, 1, 2])
        const [first, last] = yield* Effect.all([timed(cluster.confirm(0, 0), 10), timed(cluster.confirm(0, 2), 10)], {
          concurrency: 2
        })
        assert.strictEqual(first, 1000 + 40)
        assert.strictEqual(last, first)
        assert.isUndefined(yield* timed(cluster.confirm(0, 3), 10))
      })
    )
  )

  it.effect("does not mistake the confirmed items of a flush for the awaited item", () => {
    const made: Array<string> = []
    const atFlush = {
      isWanted: () => made.length < 5,
      make: ({ node }: Origin) => made.push(node)
    }
    return Cluster.run({ size: 3, atFlush }, (cluster) =>
      Effect.gen(function* () {
        yield* untilSettled
        const node = Number(made[0]!.slice(1))
        yield* cluster.cut([node], [0, 1, 2].toSpliced(node, 1))
        const seq = yield* cluster.append(node, 7)
        assert.isUndefined(yield* timed(cluster.confirm(node, seq), 10))
      })
    )
  })

  it.effect("completes at once on a single node", () =>
    Cluster.run({ size: 1 }, (cluster) =>
      Effect.gen(function* () {
        const seq = yield* cluster.append(0, 1)
        assert.strictEqual(yield* timed(cluster.confirm(0, seq), 10), 0)
      })
    )
  )
})
