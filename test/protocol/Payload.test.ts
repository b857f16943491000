import { assert, describe, it } from "@effect/vitest"
import { DateTime, Duration, Effect, Layer, Option, Schema } from "effect"
import * as OneWay from "../../src/protocol/OneWay.ts"
import * as Rpc from "../../src/protocol/Rpc.ts"
import { Node } from "../../src/services/Node.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import { RpcServer } from "../../src/protocol/Rpcs.ts"

/** Values that JSON does not have. */
const fields = {
  at: Schema.DateTimeUtc,
  date: Schema.Date,
  wait: Schema.Duration,
  option: Schema.Option(Schema.BigInt),
  missing: Schema.UndefinedOr(Schema.Int),
  number: Schema.Number,
  big: Schema.BigInt,
  map: Schema.ReadonlyMap(Schema.String, Schema.BigInt)
}
const payload: Schema.Struct.Type<typeof fields> = {
  at: DateTime.makeUnsafe(0),
  date: new Date(1),
  wait: Duration.seconds(2),
  option: Option.some(3n),
  missing: undefined,
  number: Number.NaN,
  big: 2n ** 80n,
  map: new Map([["a", 4n]])
}
const Reflect = Rpc.make("reflect", { request: fields, reply: fields })
const Pass = Rpc.make("pass", { request: fields, reply: fields })
const News = OneWay.make("news", fields)
const Received = Rpc.make("received", { reply: fields })

/** Replies with the value of the request, by way of the last node, which also receives it as news. */
const passing = Layer.effectDiscard(
  Effect.gen(function* () {
    const node = yield* Node
    const last = node.nodeIds.at(-1)!
    let received = payload
    yield* node.receive(News, (news) =>
      Effect.sync(() => {
        received = news
      })
    )
    yield* (yield* RpcServer).handle(Received, () => Effect.sync(() => received))
    yield* (yield* RpcServer).handle(Reflect, Effect.succeed)
    yield* (yield* RpcServer).handle(Pass, (request) =>
      Effect.andThen(node.send(News, last, request), node.call(Reflect, last, request))
    )
  })
)

describe("payloads", () => {
  it.effect("may contain any value that a schema can describe, from clients and between nodes", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(passing)
      const sent = { ...payload, big: 7n }
      assert.deepStrictEqual(yield* cluster.call("n0", Pass, sent), sent)
      assert.deepStrictEqual(yield* cluster.call("n1", Received, {}), sent)
    })
  )
})
