import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Latch } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { Heartbeat } from "../../nats/connect.ts"
import * as Lease from "../../nats/Lease.ts"
import { jetStream, Nats } from "../../nats/Nats.ts"
import { ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const nodes = [NodeId.make("n0"), NodeId.make("n1")]

describe.skipIf(!NatsServer.isInstalled)("the lease of a node", () => {
  it.live("is looked up without creating a bucket or a consumer", () =>
    Effect.gen(function* () {
      const taken = Effect.forEach(nodes, (node) => Lease.isTaken(cluster, node))
      assert.deepStrictEqual(yield* taken, [false, false])
      assert.deepStrictEqual(yield* Bucket.names, [])
      yield* Lease.take(cluster, nodes, nodes[1])
      assert.deepStrictEqual(yield* taken, [false, true])
      const api = yield* jetStream
      const account = yield* Effect.promise(() => api.jetstreamManager().then((manager) => manager.getAccountInfo()))
      assert.strictEqual(account.consumers, 0)
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(Lease.LeaseTime, Duration.minutes(10))
    )
  )

  it.live("confirms the answers of one turn by one round trip, and a later answer by a round trip of its own", () =>
    Effect.gen(function* () {
      const { connection } = yield* Nats
      const { answering } = yield* Lease.take(cluster, nodes, nodes[0])
      const flush = connection.flush.bind(connection)
      const [hasBegun, mayEnd] = [yield* Latch.make(), Promise.withResolvers<void>()]
      let roundTrips = 0
      connection.flush = () => {
        hasBegun.openUnsafe()
        return ++roundTrips === 1 ? mayEnd.promise.then(flush) : flush()
      }
      const answer = (number: number) => Effect.forkChild(answering(Effect.succeed(number)), { startImmediately: true })
      const together = yield* Effect.forEach([1, 2, 3], answer)
      yield* hasBegun.await
      assert.strictEqual(yield* Fiber.join(yield* answer(4)), 4)
      assert.isEmpty(together.flatMap((fiber) => fiber.pollUnsafe() ?? []))
      mayEnd.resolve()
      assert.deepStrictEqual(yield* Fiber.joinAll(together), [1, 2, 3])
      assert.strictEqual(roundTrips, 2)
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(Lease.LeaseTime, Duration.minutes(10))
    )
  )

  it.live("fails an answer once it has expired, without waiting for a frozen server to count as gone", () =>
    Effect.gen(function* () {
      const { freeze, kill } = yield* NatsServer.NatsServer
      const { answering } = yield* Lease.take(cluster, nodes, nodes[0])
      const error = yield* Effect.flip(answering(freeze))
      assert.deepInclude(error, {
        _tag: "Timeout",
        text: "the NATS server is away or slow, so n0 cannot confirm its answer"
      })
      yield* kill
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(Heartbeat, Duration.hours(1)),
      Effect.provideService(Lease.LeaseTime, Duration.seconds(6))
    )
  )
})
