/** The list of a folder's journals, under the crashes and faults of a simulated disk. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Schema } from "effect"
import { Durability, Folded, Rpc, Rpcs } from "../../../../src/index.ts"
import * as Simulation from "../../../run/Simulation.ts"

const Tokens = Rpcs.make(Rpc.make("take", { reply: { token: Schema.Int } }))

/** A node that counts in the fold which `program` names when the node starts. */
const counting = (program: { readonly name: string }) =>
  Effect.suspend(() => Folded.local(program.name, { initial: 0, item: Schema.Int, apply: (_, token) => token })).pipe(
    Effect.map(({ modify }) => ({ take: () => modify((last) => [{ token: last + 1 }, Option.some(last + 1)]) })),
    (handlers) => Tokens.toLayer(handlers),
    Layer.provide(Layer.succeed(Durability, "synced"))
  )

/** Crashes a node at one of the moments of its first write, or right after its reply. */
const crashEarly = Effect.fnUntraced(function* (node: Simulation.SimulatedNode, seed: number, isFailing: boolean) {
  const take = Effect.isSuccess(node.call(Tokens.take, {}))
  if (isFailing) {
    const fail = Effect.sync(() => node.disk!.setFault("failing"))
    yield* Effect.all([take, Effect.delay(fail, seed / 10)], { concurrency: 2 })
    node.disk!.setFault(undefined)
  }
  const isAcknowledged = yield* Effect.raceFirst(take, Effect.as(Effect.sleep(seed / 5), false))
  yield* node.crash
  return isAcknowledged
})

describe.each([false, true])("a simulated node that crashes early, on a disk that has failed: %s", (isFailing) => {
  const outcomes = (name: string) =>
    Effect.forEach(
      Array.from({ length: 40 }, (_, seed) => seed),
      Effect.fnUntraced(function* (seed) {
        const program = { name: "old", isAcknowledged: false }
        const result = yield* Simulation.run(counting(program), { size: 1, seed: String(seed) }, ({ nodes: [node] }) =>
          Effect.gen(function* () {
            program.isAcknowledged = yield* crashEarly(node, seed, isFailing)
            program.name = name
            yield* node.restart
            return (yield* node.call(Tokens.take, {})).token
          })
        ).pipe(Effect.catch((error) => Effect.succeed(error.message)))
        return { isAcknowledged: program.isAcknowledged, result }
      })
    )

  it.effect("always starts again, with its acknowledged write", () =>
    Effect.gen(function* () {
      const all = yield* outcomes("old")
      assert.lengthOf(new Set(all.map(({ isAcknowledged }) => isAcknowledged)), 2)
      all.forEach(({ isAcknowledged, result }) => assert.isAtLeast(result as number, isAcknowledged ? 2 : 1))
    })
  )

  it.effect("is refused with a renamed fold, once it has acknowledged a write", () =>
    Effect.gen(function* () {
      const acknowledged = (yield* outcomes("new")).filter(({ isAcknowledged }) => isAcknowledged)
      assert.isNotEmpty(acknowledged)
      acknowledged.forEach(({ result }) => assert.include(String(result), '"new" would start empty'))
    })
  )
})
