import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { jetStream, Nats, retryWhileAway } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import { ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { echo } from "../../../test/support/services/testChallenges.ts"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const candidate = { challenge: "1", strategy: "echo", build: "1", size: 3, replicas: 3 }

/** Repeats until it succeeds: the servers need some seconds to elect a leader. */
const eventually = Effect.retry({ times: 20, schedule: Schedule.spaced("500 millis") })

/** The servers that store `lin-kv`. */
const serversOfStore = Effect.gen(function* () {
  const api = yield* jetStream
  const stream = `KV_${NatsCluster.bucket(cluster, "lin-kv")}`
  const info = yield* (yield* Nats).request(() => api.streams.get(stream).then((found) => found.info()))
  return info.cluster!
})

/** Joins the cluster with this value of `--replicas`, and leaves it again. */
const join = (replicas?: number) =>
  retryWhileAway(Effect.scoped(NatsNode.join({ cluster, candidate: { ...candidate, replicas } })))

describe.skipIf(!NatsServer.isInstalled).concurrent("a cluster on three servers", () => {
  it.live("starts with all nodes at once, and continues without one server", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const names = ["n0", "n1", "n2"].map((name) => NodeId.make(name))
      const nodes = yield* Effect.forEach(names, () => Effect.forkScoped(NatsNode.run(echo, { cluster, candidate })))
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

  it.live("warns of a single replica unless --replicas asks for it, and refuses a node that asks for more", () =>
    Effect.gen(function* () {
      const { entries, layer } = LogRecorder.make()
      const warnings = () => entries.filter(({ text }) => text.includes("on only one of the servers"))
      yield* Effect.provide(join(1), layer)
      assert.isEmpty(warnings())
      yield* Effect.provide(join(), layer)
      assert.isNotEmpty(warnings())
      assert.match((yield* Effect.flip(join(3))).text, /not 3, because the node that created it had no --replicas 3/)
    }).pipe(Effect.provide(NatsServer.layerThreeConnected))
  )

  it.live("adds replicas to a store that was created first, whose leader then answers no read without them", () =>
    Effect.gen(function* () {
      const { pids } = yield* NatsServer.NatsServer
      const { isConnected } = yield* Nats
      const { read, write } = yield* retryWhileAway(NatsStores.store(cluster, "lin-kv"))
      yield* eventually(write("k", 1))
      yield* join(3)
      assert.strictEqual(yield* eventually(read("k")), 1)
      const { replicas: followers = [] } = yield* eventually(serversOfStore)
      assert.lengthOf(followers, 2)

      // The leader cannot tell this from a partition, in which the followers elect another leader.
      followers.forEach(({ name }) => process.kill(pids[Number(name.slice(1))]!, "SIGKILL"))
      yield* Effect.repeat(Effect.sleep("300 millis"), { until: isConnected })
      assert.oneOf((yield* Effect.flip(read("k")))._tag, ["Timeout", "TemporarilyUnavailable"])
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerThreeConnected))
  )
})
