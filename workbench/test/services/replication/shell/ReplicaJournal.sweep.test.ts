import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { sweep } from "../../../support/sweep.ts"
import * as Cluster from "../../../support/services/replication/Cluster.ts"

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

/** The next event, and the milliseconds until the event after it: often less than a write to a disk takes. */
const Step = Schema.Struct({
  what: Schema.Literals([
    ...(["append", "append", "append", "append", "many", "crash", "crash", "crash of all", "restart"] as const),
    ...(["fail", "hang", "mend", "cut", "heal"] as const)
  ]),
  node: between(0, 2),
  wait: Schema.Literals([0, 0, 1, 1, 2, 3, 5, 20, 100, 1_000, 10_000])
})
const Fate = Schema.Struct({
  size: between(1, 3),
  seed: between(0, 1e9),
  steps: Schema.Array(Step).check(Schema.isMinLength(20), Schema.isMaxLength(60))
})

/** A batch this large makes a checkpoint worthwhile after a few appends. */
const many = 400

/** Applies a sequence of events to a cluster. Returns the appended items, and which of them were acknowledged. */
const suffer = Effect.fnUntraced(function* (cluster: Cluster.Cluster, { size, steps }: typeof Fate.Type) {
  const { nodes } = cluster
  const acknowledged = new Set<number>()
  const down = new Set<number>()
  let appended = 0
  const crash = Effect.fnUntraced(function* (node: number) {
    if (!down.has(node)) {
      down.add(node)
      yield* nodes[node]!.crash
      nodes[node]!.disk!.setFault(undefined)
    }
  })
  const restart = Effect.fnUntraced(function* (node: number) {
    if (down.has(node)) {
      yield* cluster.nodes[node]!.restart
      down.delete(node)
    }
  })
  const all = [...nodes.keys()]
  for (const { node, wait, what } of steps) {
    const index = node % size
    if (what === "append" || what === "many") {
      for (let left = what === "many" ? many : 1; left > 0 && !down.has(index); left--) {
        const item = appended++
        const noted = Effect.tap(
          cluster.append(index, item),
          Effect.sync(() => acknowledged.add(item))
        )
        yield* Effect.forkScoped(Effect.ignore(noted))
      }
    } else if (what === "crash") {
      yield* crash(index)
    } else if (what === "crash of all") {
      yield* Effect.forEach(all, crash)
    } else if (what === "restart") {
      yield* Effect.forEach(all, restart, { concurrency: "unbounded" })
    } else if (what === "cut") {
      yield* cluster.cut(
        [index],
        all.filter((other) => other !== index)
      )
    } else if (what === "heal") {
      yield* cluster.heal
    } else if (!down.has(index)) {
      nodes[index]!.disk!.setFault(what === "fail" ? "failing" : what === "hang" ? "hanging" : undefined)
    }
    yield* Effect.sleep(wait)
  }
  yield* cluster.heal
  // After this crash, only the items on the disks remain.
  yield* Effect.forEach(all, crash)
  yield* Effect.forEach(all, restart, { concurrency: "unbounded" })
  return { acknowledged, appended }
})

describe("Journal", () => {
  it.effect.prop(
    "keeps every acknowledged item exactly once, despite crashes and lost or torn writes",
    [Fate],
    ([fate]) =>
      Cluster.run({ size: fate.size, durability: "synced", seed: String(fate.seed) }, (cluster) =>
        Effect.gen(function* () {
          const { acknowledged, appended } = yield* suffer(cluster, fate)
          yield* Effect.sleep("10 seconds")
          const states = cluster.replicas.map(({ delivered }) =>
            delivered.map(([, item]) => item).toSorted((a, b) => a - b)
          )
          for (const state of states) {
            const items = new Set(state)
            assert.deepStrictEqual(state, states[0])
            assert.strictEqual(items.size, state.length, "nothing twice")
            assert.deepStrictEqual(
              [...acknowledged].filter((item) => !items.has(item)),
              []
            )
            assert.isTrue(state.every((item) => item < appended))
          }
        })
      ),
    { arbitrary: { runs: sweep(100).length } }
  )
})
