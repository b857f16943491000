import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import * as Bucket from "../../nats/Bucket.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = NatsCluster.ClusterName.make("test")

describe.skipIf(!NatsServer.isInstalled)("a cluster", () => {
  it.live("is removed, and remembered as removed, while fewer servers are up than it has replicas", () =>
    Effect.gen(function* () {
      yield* NatsCluster.join(cluster, { challenge: "1", strategy: "echo", build: "1", size: 1 })
      const id = yield* NatsCluster.idOf(cluster)
      const entries = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.Any)
      yield* entries.write("cluster", { ...Option.getOrThrow(yield* entries.read("cluster")).value, replicas: 3 })
      yield* NatsCluster.remove(cluster)
      assert.deepStrictEqual(yield* Bucket.names, ["glomers-removed"])
      assert.isTrue(yield* NatsCluster.wasRemoved(cluster, id))
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
