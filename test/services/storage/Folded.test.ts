import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Schema } from "effect"
import { Folded, Rpc, Rpcs } from "../../../src/index.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const Calls = Rpcs.make(Rpc.make("add"), Rpc.make("overlap", { reply: { answered: Schema.Array(Schema.Boolean) } }))

const layer = Calls.toLayer(
  Effect.gen(function* () {
    const { get, modify } = yield* Folded.local("count", { initial: 0, item: Schema.Null, apply: (count) => count + 1 })
    const add = modify(() => [{}, Option.some(null)])
    const exits = Effect.forEach([get, add, get], Effect.exit, { concurrency: "unbounded" })
    return { add: () => add, overlap: () => Effect.map(exits, (all) => ({ answered: all.map(Exit.isSuccess) })) }
  })
)

describe("a local fold", () => {
  it.effect.each(["hang", "fail"] as const)("answers a read before a write of the same turn, if syncs %s", (outcome) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1, durability: "synced" })
      yield* cluster.call("n0", Calls.add, {})
      cluster.disk("n0").letSyncs(outcome)
      const { answered } = yield* cluster.call("n0", Calls.overlap, {})
      cluster.disk("n0").letSyncs("succeed")
      assert.deepStrictEqual(answered, [true, false, false])
    })
  )
})
