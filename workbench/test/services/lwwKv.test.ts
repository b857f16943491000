import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { LwwKv } from "../../../src/services/kv/Kv.ts"
import { increment } from "../../../test/support/services/counters.ts"
import * as Simulation from "../../run/Simulation.ts"
import { RpcServer } from "../../../src/protocol/Rpcs.ts"

const Creations = Rpc.make("creations", { reply: { values: Schema.Array(Schema.Int) } })

/** Creates keys in `lww-kv` by every operation that can, and reads them. */
const creator = Layer.effectDiscard(
  Effect.gen(function* () {
    const kv = (yield* LwwKv).collection({ key: Schema.String, value: Schema.Int })
    yield* (yield* RpcServer).handle(
      Creations,
      Effect.fnUntraced(function* () {
        const updated = yield* kv.update("updated", increment)
        yield* kv.createIfNotExists("created", 5)
        // The service has replicas, which exchange their values now and then.
        const created = yield* Effect.retry(kv.read("created"), { times: 20 })
        return { values: [updated, created] }
      })
    )
  })
)

describe("LwwKv", () => {
  const alone = Layer.provide(creator, LwwKv.layerMemory)
  for (const [where, node] of Object.entries({ "by the service": creator, "in memory": alone })) {
    it.effect(`creates keys: ${where}`, () =>
      Simulation.run(node, { size: 1 }, ({ nodes: [node] }) =>
        Effect.gen(function* () {
          assert.deepStrictEqual(yield* node.call(Creations, {}), { values: [1, 5] })
        })
      )
    )
  }
})
