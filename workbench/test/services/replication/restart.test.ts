import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import { base } from "../../../../src/challenges/3-broadcast/replicated.ts"
import { Durability } from "../../../../src/index.ts"
import { Broadcast } from "../../../../src/protocol.ts"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as RepairPolicy from "../../../../src/services/replication/RepairPolicy.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as Network from "../../../world/network/Network.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"
import { seeds } from "../../support/sweep.ts"

const star = { size: 5, topology: Topology.star, flush: Flush.onGrid("200 millis", "50 millis") }

const topologies = { direct: Topology.direct, star: Topology.star, ring: Topology.ring }

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const Fate = Schema.Struct({
  topology: Schema.Literals(["direct", "star", "ring"]),
  loss: between(0, 3),
  seed: between(0, 1e9),
  steps: Schema.Array(
    Schema.Struct({
      what: Schema.Literals(["append", "append", "append", "crash", "restart"]),
      node: between(0, 3),
      wait: between(0, 2000)
    })
  ).check(Schema.isMinLength(20))
})

/** Lets every one of some nodes append an item every 100 ms. */
const appendAll = (cluster: Cluster.Cluster, nodes: ReadonlyArray<number>, seconds: number) =>
  Effect.gen(function* () {
    for (let turn = 0; turn < seconds * 10; turn++) {
      for (const node of nodes) {
        yield* cluster.append(node, turn)
      }
      yield* Effect.sleep("100 millis")
    }
  })

const counts = ({ replicas }: Cluster.Cluster, origin: string, nodes: ReadonlyArray<number>) =>
  nodes.map((node) => Cluster.deliveredOf(replicas[node]!, origin).length)

describe("Replication, when a node crashes", () => {
  it.effect(
    "shows an item of a snapshot again at `replicated`, even after a second restart within the hub's flush",
    () =>
      Effect.gen(function* () {
        const settings = [
          Topology.layer(Topology.star),
          Flush.layer(Flush.onGrid("300 millis")),
          Layer.succeed(Durability, "replicated")
        ] as const
        const network = { size: 3, latency: "5 millis", latencyDistribution: "exponential" } as const
        const run = (seed: string) =>
          Simulation.run(Layer.provide(base, settings), { ...network, seed }, ({ nodes: [hub, , leaf] }) =>
            Effect.gen(function* () {
              const isShown = Effect.map(leaf!.call(Broadcast.read, {}), ({ messages }) => messages.includes("late"))
              const afterRestart = leaf!.crash.pipe(Effect.andThen(leaf!.restart), Effect.andThen(isShown))
              yield* hub!.call(Broadcast.broadcast, { message: "old" })
              // All nodes drop the old item meanwhile, so a restarted node needs a snapshot. The write follows a flush.
              yield* Effect.sleep("18060 millis")
              const write = yield* Effect.forkScoped(hub!.call(Broadcast.broadcast, { message: "late" }))
              const before = yield* afterRestart
              yield* Fiber.join(write)
              return { seed, before, after: yield* afterRestart }
            })
          )
        const shown = (yield* Effect.forEach(seeds(20), run)).filter(({ before }) => before)
        assert.isNotEmpty(shown)
        assert.isEmpty(shown.filter(({ after }) => !after))
      })
  )

  it.effect("switches to another hub while the hub is down, and back when it returns", () =>
    Cluster.run(star, (cluster) =>
      Effect.gen(function* () {
        const { journal, nodes } = cluster
        yield* appendAll(cluster, [1, 2, 3, 4], 2)
        yield* nodes[0]!.crash
        yield* appendAll(cluster, [1, 2, 3, 4], 8)
        const log = yield* nodes[3]!.log
        const suspicion = log.find((line) => line.includes("n0 is out of reach, went on to n1"))
        assert.match(suspicion!, /component=Replication log=numbers/)

        // By now an item is everywhere after two flushes and two hops, as before.
        yield* cluster.append(4, 1000)
        yield* Effect.sleep("350 millis")
        assert.deepStrictEqual(counts(cluster, "n4", [1, 2, 3]), [101, 101, 101])
        assert.deepStrictEqual(counts(cluster, "n1", [2, 3, 4]), [100, 100, 100])

        yield* cluster.nodes[0]!.restart
        yield* appendAll(cluster, [1, 2, 3, 4], 10)
        const since = journal.length
        yield* appendAll(cluster, [1, 2, 3, 4], 2)
        const toHub = journal
          .slice(since)
          .filter(({ event, message: { dest, src } }) => event === "send" && src === "n3" && dest.startsWith("n"))
          .map(({ message: { dest } }) => dest as string)
        assert.deepStrictEqual(new Set(toHub), new Set(["n0"]))
      })
    )
  )

  it.effect("sends a restarted node a snapshot of the discarded items within two round trips", () =>
    Cluster.run({ size: 3 }, (cluster) =>
      Effect.gen(function* () {
        const { nodes, replicas } = cluster
        yield* appendAll(cluster, [0, 1, 2], 1)
        yield* Effect.sleep("60 seconds")
        assert.deepStrictEqual(yield* Cluster.retained(cluster), [0, 0, 0])
        yield* nodes[0]!.crash
        yield* cluster.nodes[0]!.restart
        yield* Effect.sleep("81 millis")
        const old = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]
        for (const node of ["n0", "n1", "n2"]) {
          assert.deepStrictEqual(Cluster.deliveredOf(replicas[0]!, node), old)
        }
        yield* cluster.append(1, 10)
        yield* cluster.append(0, 100)
        yield* Effect.sleep("10 seconds")
        assert.deepStrictEqual(replicas[0]!.replication.version, [1, 11, 10])
        for (const node of [1, 2]) {
          assert.deepStrictEqual(Cluster.deliveredOf(replicas[node]!, "n0").slice(-1), [100])
        }
      })
    )
  )

  it.effect("transfers a large state in parts of bounded size, even if many parts are lost", () =>
    Effect.forEach(["1", "2", "3"], (seed) =>
      Cluster.run({ size: 2, seed, repair: { ...RepairPolicy.standard, maxItems: 10 } }, (cluster) =>
        Effect.gen(function* () {
          const { journal, nodes, replicas } = cluster
          for (let item = 0; item < 1000; item++) {
            yield* cluster.append(1, item)
          }
          yield* Effect.sleep("120 seconds")
          assert.deepStrictEqual(yield* Cluster.retained(cluster), [0, 0])
          yield* nodes[0]!.crash
          yield* cluster.faults({ ...Network.reliable, loss: 0.3 })
          yield* cluster.nodes[0]!.restart
          yield* Effect.sleep("60 seconds")
          assert.lengthOf(Cluster.deliveredOf(replicas[0]!, "n1"), 1000)
          const longest = journal.reduce((most, { message: { body } }) => {
            const elements = (body["elements"] ?? []) as ReadonlyArray<unknown>
            return Math.max(most, elements.length)
          }, 0)
          assert.strictEqual(longest, 10)
        })
      )
    )
  )

  it.effect("uses a higher incarnation number even if its clock has stepped back", () =>
    Effect.suspend(() => {
      let skew = 0
      return Cluster.run({ size: 3, skewMillis: () => skew }, (cluster) =>
        Effect.gen(function* () {
          const { nodes, replicas } = cluster
          yield* cluster.append(0, 1)
          yield* Effect.sleep("10 seconds")
          for (const item of [2, 3]) {
            yield* nodes[0]!.crash
            skew -= 60_000
            yield* cluster.nodes[0]!.restart
            assert.strictEqual(yield* cluster.append(0, item), 0)
            assert.strictEqual(yield* cluster.append(0, 10 * item), 1)
            yield* Effect.sleep("10 seconds")
          }
          for (const node of [1, 2]) {
            assert.deepStrictEqual(Cluster.deliveredOf(replicas[node]!, "n0"), [1, 2, 20, 3, 30])
          }
          assert.deepStrictEqual(Cluster.deliveredOf(replicas[0]!, "n0"), [1, 2, 20])
        })
      )
    })
  )

  it.effect.prop(
    "causes no loss of the other nodes' items, however often the node restarts",
    [Fate],
    ([{ loss, seed, steps, topology }]) =>
      Cluster.run({ size: 4, topology: topologies[topology], seed: String(seed) }, (cluster) =>
        Effect.gen(function* () {
          const { nodes, replicas } = cluster
          const appended: ReadonlyArray<Array<number>> = [[], [], [], []]
          let isUp = true
          yield* cluster.faults({ loss: loss / 10, duplicate: 0.1, reorder: 0.1 })
          for (const [index, { node, wait, what }] of steps.entries()) {
            if (what === "append" && (isUp || node > 0)) {
              yield* cluster.append(node, index)
              appended[node]!.push(index)
            } else if (what === "crash" && isUp) {
              isUp = false
              yield* nodes[0]!.crash
            } else if (what === "restart" && !isUp) {
              isUp = true
              yield* cluster.nodes[0]!.restart
            }
            yield* Effect.sleep(wait)
          }
          yield* cluster.faults({})
          if (!isUp) {
            yield* cluster.nodes[0]!.restart
          }
          yield* Effect.sleep("60 seconds")
          for (const origin of [1, 2, 3]) {
            for (const other of [0, 1, 2, 3].filter((node) => node !== origin)) {
              assert.deepStrictEqual(Cluster.deliveredOf(replicas[other]!, `n${origin}`), appended[origin])
            }
          }
          // Items that a node sent to no peer before it crashed are lost. All nodes agree on the rest, including its
          // last incarnation.
          const sorted = (node: number) => Cluster.deliveredOf(replicas[node]!, "n0").toSorted((a, b) => a - b)
          assert.deepStrictEqual([sorted(2), sorted(3)], [sorted(1), sorted(1)])
          assert.includeMembers(appended[0]!, [...sorted(1)])
          assert.includeMembers([...sorted(1)], [...sorted(0)])
          yield* Effect.sleep("90 seconds")
          assert.deepStrictEqual(yield* Cluster.retained(cluster), [0, 0, 0, 0])
          const [, version] = replicas.map(({ replication }) => replication.version)
          for (const { replication } of replicas) {
            assert.deepStrictEqual(replication.version, version)
          }
        })
      ),
    { arbitrary: { runs: 60 } }
  )
})
