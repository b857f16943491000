import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Schedule } from "effect"
import { TestClock } from "effect/testing"
import * as Flush from "../../../src/services/replication/Flush.ts"
import * as RepairPolicy from "../../../src/services/replication/RepairPolicy.ts"
import * as Topology from "../../../src/services/replication/Topology.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"

const topologies = { direct: Topology.direct, star: Topology.star, tree: Topology.tree(2), ring: Topology.ring }

describe("Replication", () => {
  for (const [name, size, messages] of [
    ["direct", 7, 6],
    ["star", 7, 6],
    ["tree", 7, 6],
    ["ring", 4, 5]
  ] as const) {
    it.effect(`takes ${messages} messages to deliver an item to ${size - 1} nodes: ${name}`, () =>
      Cluster.run({ size, topology: topologies[name] }, (cluster) =>
        Effect.gen(function* () {
          yield* Effect.sleep("200 millis")
          const before = cluster.messages()
          yield* cluster.append(size - 1, 1)
          yield* Effect.sleep("200 millis")
          assert.isTrue(cluster.replicas.slice(0, -1).every(({ delivered }) => delivered.length === 1))
          assert.strictEqual(cluster.messages() - before, messages)
        })
      )
    )
  }

  it.effect("backs off while no peer answers, and speeds up once a peer does", () =>
    Cluster.run(
      {
        size: 3,
        repair: { ...RepairPolicy.standard, confirmAfter: Duration.millis(5), confirmAtMost: Duration.seconds(1) }
      },
      (cluster) =>
        Effect.gen(function* () {
          yield* Effect.sleep("1 second")
          yield* cluster.cut([0], [1, 2])
          const seq = yield* cluster.append(0, 1)
          const before = cluster.messages()
          yield* TestClock.adjust("20 seconds")
          assert.isAtMost(cluster.messages() - before, 90)
          yield* cluster.heal
          yield* cluster.append(1, 1)
          yield* Effect.timeout(cluster.confirm(0, seq), "200 millis")
        })
    )
  )

  it.effect("sends no items that all nodes already have, and compares counts periodically", () =>
    Cluster.run({ size: 5 }, (cluster) =>
      Effect.gen(function* () {
        // Waits until every node has found a peer that has items.
        yield* cluster.append(1, 0)
        yield* Effect.sleep("3300 millis")
        const first = cluster.messages()
        yield* cluster.append(0, 1)
        yield* Effect.sleep("1 second")
        assert.strictEqual(cluster.messages() - first, 4)
        yield* TestClock.adjust("60 seconds")
        const before = cluster.messages()
        yield* TestClock.adjust("50 seconds")
        // Each node sends one message every four seconds.
        assert.closeTo(cluster.messages() - before, 62, 10)
      })
    )
  )

  it.effect("does not announce items before they are flushed", () =>
    Cluster.run({ size: 2, flush: Flush.after("30 seconds") }, (cluster) =>
      Effect.gen(function* () {
        yield* cluster.append(0, 1)
        yield* TestClock.adjust("29 seconds")
        assert.deepStrictEqual(cluster.replicas[1]!.replication.version, [0, 0])
        yield* Effect.sleep("2 seconds")
        assert.deepStrictEqual(cluster.replicas[1]!.replication.version, [1, 0])
      })
    )
  )

  it.effect("pushes at once when a finite flush schedule has ended", () => {
    const once = Schedule.duration("1 second")
    return Cluster.run({ size: 2, flush: { leaf: once, hub: once } }, ({ append, replicas }) =>
      Effect.gen(function* () {
        yield* append(0, 1)
        yield* Effect.sleep("900 millis")
        assert.deepStrictEqual(Cluster.deliveredOf(replicas[1]!, "n0"), [])
        yield* Effect.sleep("200 millis")
        yield* append(0, 2)
        yield* Effect.sleep("50 millis")
        assert.deepStrictEqual(Cluster.deliveredOf(replicas[1]!, "n0"), [1, 2])
      })
    )
  })

  it.effect("still repairs a loss when a finite schedule of comparisons has ended", () =>
    Cluster.run({ size: 2, repair: { ...RepairPolicy.standard, quiet: Schedule.duration("1 second") } }, (cluster) =>
      Effect.gen(function* () {
        yield* TestClock.adjust("10 seconds")
        yield* cluster.cut([0], [1])
        yield* cluster.append(0, 1)
        yield* TestClock.adjust("10 seconds")
        yield* cluster.heal
        yield* TestClock.adjust("10 seconds")
        assert.deepStrictEqual(Cluster.deliveredOf(cluster.replicas[1]!, "n0"), [1])
      })
    )
  )

  it.effect("repairs a loss although its policy asks again without a delay", () =>
    Cluster.run({ size: 2, repair: { ...RepairPolicy.standard, gapAfter: Duration.zero } }, (cluster) =>
      Effect.gen(function* () {
        yield* cluster.cut([0], [1])
        yield* cluster.append(0, 1)
        yield* Effect.andThen(TestClock.adjust("10 millis"), cluster.heal)
        yield* cluster.append(0, 2)
        yield* Effect.sleep("100 millis")
        assert.deepStrictEqual(Cluster.deliveredOf(cluster.replicas[1]!, "n0"), [1, 2])
      })
    )
  )

  it.effect("appends nothing when `append` is called, and one item each time that its effect runs", () =>
    Cluster.run({ size: 2 }, ({ replicas }) =>
      Effect.gen(function* () {
        const { replication } = replicas[0]!
        const append = replication.append(7)
        assert.strictEqual(replication.unconfirmed, 0)
        assert.deepStrictEqual(yield* Effect.all([append, append]), [0, 1])
        assert.strictEqual(replication.unconfirmed, 2)
        yield* replication.whenConfirmed(1)
        assert.strictEqual(replication.unconfirmed, 0)
        assert.deepStrictEqual(Cluster.deliveredOf(replicas[1]!, "n0"), [7, 7])
      })
    )
  )
})
