import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { sweep } from "../../support/sweep.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"
import { flushes, isWhole, topologies } from "../../support/services/replication/everyReplication.ts"

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

/** An event at a node, and the milliseconds until the next event. */
const Step = Schema.Struct({
  what: Schema.Literals(["append", "append", "append", "cut", "heal", "pause", "resume"]),
  node: between(0, 6),
  wait: between(0, 1500)
})
const Fate = Schema.Struct({
  size: between(2, 7),
  topology: Schema.Literals(["direct", "star", "hubs", "tree", "ring", "nobody"]),
  flush: Schema.Literals(["immediately", "after", "grid"]),
  faults: Schema.Struct({ loss: between(0, 5), duplicate: between(0, 5), reorder: between(0, 5) }),
  seed: between(0, 1e9),
  steps: Schema.Array(Step).check(Schema.isMinLength(25))
})

/** Applies a sequence of events to a cluster, and lets it recover. Returns the items that each node has appended. */
const suffer = Effect.fnUntraced(function* (cluster: Cluster.Cluster, { faults, size, steps }: typeof Fate.Type) {
  const { nodes } = cluster
  const appended = nodes.map((): Array<number> => [])
  const paused = new Set<number>()
  yield* cluster.faults({ loss: faults.loss / 10, duplicate: faults.duplicate / 10, reorder: faults.reorder / 10 })
  for (const [item, { node, wait, what }] of steps.entries()) {
    const index = node % size
    const rest = [...nodes.keys()].filter((other) => other !== index)
    if (what === "append" && !paused.has(index)) {
      yield* cluster.append(index, item)
      appended[index]!.push(item)
    } else if (what === "cut") {
      const split = 1 + (wait % rest.length)
      yield* cluster.cut([index, ...rest.slice(split)], rest.slice(0, split))
    } else if (what === "heal") {
      yield* cluster.heal
    } else if (what === "pause") {
      paused.add(index)
      yield* nodes[index]!.pause
    } else if (what === "resume") {
      paused.delete(index)
      yield* nodes[index]!.resume
    }
    yield* Effect.sleep(wait)
  }
  yield* cluster.heal
  yield* cluster.faults({})
  for (const node of nodes) {
    yield* node.resume
  }
  return appended
})

describe("Replication", () => {
  it.effect.prop(
    "delivers every item to every node once and in order after any faults, and then discards it",
    [Fate],
    ([fate]) =>
      Cluster.run(
        {
          size: fate.size,
          topology: topologies[fate.topology]!,
          flush: flushes[fate.flush]!,
          seed: String(fate.seed)
        },
        (cluster) =>
          Effect.gen(function* () {
            const appended = yield* suffer(cluster, fate)
            yield* Effect.sleep("30 seconds")
            isWhole(cluster, appended)
            yield* Effect.sleep("90 seconds")
            assert.deepStrictEqual(
              yield* Cluster.retained(cluster),
              cluster.nodes.map(() => 0)
            )
          })
      ),
    { arbitrary: { runs: sweep(100).length } }
  )

  it.effect("exchanges the missed items between two halves within seconds of each partition", () =>
    Effect.forEach(
      sweep(20).map((count) => String(Number(count) - 1)),
      (seed) =>
        Cluster.run({ size: 20, seed }, (cluster) =>
          Effect.gen(function* () {
            const all = [...cluster.nodes.keys()]
            yield* cluster.cut(all.slice(10), all.slice(0, 10))
            yield* cluster.append(0, 1)
            yield* Effect.sleep("20 seconds")
            yield* cluster.heal
            yield* Effect.sleep("7 seconds")
            const lacking = cluster.replicas.slice(1).filter(({ delivered }) => delivered.length === 0)
            assert.lengthOf(lacking, 0)
          })
        ),
      { discard: true }
    )
  )
})
