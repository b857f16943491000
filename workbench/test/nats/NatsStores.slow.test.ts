/** The guarantees of the stores, verified by the workbench's checkers on histories of a real server that is killed. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Fiber, Option, Schedule } from "effect"
import * as Bucket from "../../nats/Bucket.ts"
import { ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { AnyRpc, Request } from "../../../src/protocol/Rpc.ts"
import { type CompletedMicroOperation, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { SeqKv } from "../../../src/services/kv/Kv.ts"
import { Json } from "../../../src/protocol/Json.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { defaultOptions } from "../../checkers/Verdict.ts"
import type { Connection } from "../../world/clients/Client.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import * as Interpreter from "../../run/Interpreter.ts"
import { realTime } from "../../world/time/Timeline.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const concurrency = 6

/** How often a server is killed, and how long it is down each time. */
interface Kills {
  readonly count: number
  readonly awaySeconds: number
}

/** Records the operations of clients while the server is killed and restarted, until they succeed again. */
const record = Effect.fnUntraced(function* (
  workload: AnyWorkload,
  addresses: ReadonlyArray<string>,
  { awaySeconds, count }: Kills = { count: 1, awaySeconds: 0.1 }
) {
  const server = yield* NatsServer.NatsServer
  const client = yield* NatsNode.makeClient(cluster)
  const recorder = Recorder.make(yield* realTime)
  const options = {
    nodeIds: addresses.map((name) => NodeId.make(name)),
    concurrency,
    topology: {},
    keyCount: 3,
    maxTxnLength: 1,
    maxWritesPerKey: 1000,
    rate: 300
  }
  const connect = (node: NodeId): Connection => ({
    id: client.id,
    node,
    call: <R extends AnyRpc>(rpc: R, request: Request<R>) =>
      Effect.provideService(client.call(rpc, node, request), Policy.RpcTimeout, Duration.millis(300))
  })
  const random = Seeds.random("0", "clients")
  const interpreter = Interpreter.make({ workload, options, connect, recorder, random, finalRank: () => 0 })
  const main = yield* Effect.forkScoped(
    interpreter.runMain(workload.generator(options, Seeds.random("0", "generator")), Duration.infinity)
  )
  const completed = Effect.sync(() => recorder.history.filter(({ type }) => type === "ok").length)
  const answered = Effect.flatMap(completed, (before) =>
    Effect.repeat(completed, { until: (now) => now > before + 100, schedule: Schedule.spaced("20 millis") })
  )
  yield* answered
  for (const _ of Array.range(1, count)) {
    yield* server.kill
    yield* Effect.sleep(Duration.seconds(awaySeconds))
    yield* server.start
    yield* answered
  }
  yield* Fiber.interrupt(main)
  return recorder.history
})

describe.skipIf(!NatsServer.isInstalled)("the stores on JetStream", () => {
  it.live("are linearizable as lin-kv while the server is killed", () =>
    Effect.gen(function* () {
      yield* Effect.forkScoped(NatsStores.serve(cluster))
      yield* Effect.forkScoped(NatsStores.serve(cluster))
      yield* Effect.sleep("300 millis")
      const workload = workloads["lin-kv"]
      const history = yield* record(workload, ["lin-kv"])
      const { anomalies, results } = workload.check(history, { ...defaultOptions, concurrency, nodeCount: 1 })
      assert.deepStrictEqual(anomalies, [])
      assert.isTrue(results.validity)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("are linearizable as lin-kv on three servers, each of which is killed once", () =>
    Effect.gen(function* () {
      const workload = workloads["lin-kv"]
      // The servers must elect a leader first.
      yield* Effect.retry(Bucket.names, Schedule.spaced("50 millis"))
      const services = Effect.provideService(NatsStores.serve(cluster), Bucket.Replicas, 3)
      const history = yield* Effect.raceFirst(record(workload, ["lin-kv"], { count: 3, awaySeconds: 6 }), services)
      const { anomalies, results } = workload.check(history, { ...defaultOptions, concurrency, nodeCount: 1 })
      assert.deepStrictEqual(anomalies, [])
      assert.isTrue(results.validity)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerThreeConnected))
  )

  it.live("keep the order of each session as seq-kv, across nodes", () =>
    Effect.gen(function* () {
      /** Runs transactions of one micro-operation in the store. */
      const layer = Txn.toLayer(
        Effect.gen(function* () {
          const store = (yield* SeqKv).collection({ key: Json, value: Json })
          return {
            txn: ({ txn }) =>
              Effect.map(
                Effect.forEach(txn, (operation) =>
                  operation[0] === "w"
                    ? Effect.as(store.write(operation[1], operation[2]), operation as CompletedMicroOperation)
                    : Effect.map(store.readOption(operation[1]), (value): CompletedMicroOperation => [
                        "r",
                        operation[1],
                        Option.getOrNull(value)
                      ])
                ),
                (txn) => ({ txn })
              )
          }
        })
      )
      const candidate = { challenge: "test", strategy: "test", build: "1", size: 3 }
      for (const _ of Array.range(1, 3)) {
        yield* Effect.forkScoped(NatsNode.run(layer, { cluster, candidate }))
      }
      yield* Effect.sleep("300 millis")
      const workload = workloads["txn-rw-register"]
      const history = yield* record(workload, ["n0", "n1", "n2"])
      const options = { ...defaultOptions, concurrency, nodeCount: 3, consistencyModels: ["sequential"] as const }
      const { anomalies, results } = workload.check(history, options)
      assert.deepStrictEqual(anomalies, [])
      assert.isTrue(results.validity)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
