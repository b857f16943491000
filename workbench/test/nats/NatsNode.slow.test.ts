import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import { ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { echo } from "../../../test/services/testChallenges.ts"
import * as NatsServer from "./NatsServer.ts"

const cluster = ClusterName.make("test")
const candidate = { challenge: "1", strategy: "echo", build: "1", size: 3, replicas: 3 }

/** Repeats until it succeeds: the servers need some seconds to elect a leader. */
const eventually = Effect.retry({ times: 20, schedule: Schedule.spaced("500 millis") })

describe.skipIf(!NatsServer.isInstalled)("a cluster on three servers", () => {
  it.live("starts with all nodes at once, and continues without one server", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const names = ["n0", "n1", "n2"].map((name) => NodeId.make(name))
      const starting = Effect.forEach(names, () => Effect.forkScoped(NatsNode.run(echo, { cluster, candidate })))
      yield* Effect.sleep("2 seconds")
      const nodes = yield* starting
      const client = yield* NatsNode.makeClient(cluster)
      const askAll = Effect.forEach(names, (node) => eventually(client.call(Echo.echo, node, { echo: 1 })))
      // A node that loses its server while it starts may also lose its name, and then ends.
      yield* askAll
      yield* server.kill
      assert.strictEqual((yield* eventually(NatsCluster.read(cluster))).nodes.length, names.length)
      yield* askAll
      assert.isTrue(nodes.every((node) => node.pollUnsafe() === undefined))
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerThreeConnected))
  )
})
