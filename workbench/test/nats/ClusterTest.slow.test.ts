import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Queue, Scope } from "effect"
import { defaultStrategy, findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import * as ClusterTest from "../../nats/ClusterTest.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { ClusterName, subject } from "../../nats/NatsCluster.ts"
import * as NatsFaults from "../../nats/NatsFaults.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { kafka } from "../../testbed/wrong/kafka.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")

/** Starts two nodes that know nothing yet, for as long as the scope is open. */
const start = (layer: NodeLayer<any>) =>
  Effect.forEach([0, 1], () =>
    Effect.forkScoped(
      NatsNode.run(layer, { cluster, candidate: { challenge: "5b", strategy: "any", build: "1", size: 2 } })
    )
  )

/**
 * Stands in for the supervisor of a node, but stops and starts nothing. Once the test controls the node, the supervisor
 * is unreachable for a while, as if it had not yet found a restarted server.
 */
const supervise = Effect.fnUntraced(function* (node: string) {
  let condition = NatsFaults.condition.usual
  const orders = yield* Queue.unbounded<NatsFaults.NodeCondition>()
  const follow = NatsFaults.follow(subject(cluster, "process", NodeId.make(node)), NatsFaults.condition, (next) =>
    Effect.sync(() => {
      const { dataOf } = condition
      condition = next
      Queue.offerUnsafe(orders, next)
      return dataOf === undefined ? {} : { dataOf }
    })
  )
  const first = yield* Scope.make()
  yield* Scope.provide(follow, first)
  yield* Queue.takeN(orders, 2).pipe(
    Effect.andThen(Scope.close(first, Exit.void)),
    Effect.andThen(Effect.sleep("500 millis")),
    Effect.andThen(follow),
    Effect.forkScoped
  )
})

const test = Effect.fnUntraced(function* (settings: TestOptions.Settings) {
  const options = TestOptions.make({
    nodeCount: 2,
    concurrency: 4,
    rate: 200,
    timeLimit: "1 second",
    recovery: "100 millis",
    keyCount: 3,
    ...settings
  })
  const record = yield* ClusterTest.run({ workload: "kafka", options }, { cluster })
  return { record, result: judge("kafka", options, record) }
})

describe.skipIf(!NatsServer.isInstalled)("a test of a cluster on NATS", () => {
  it.live("has clients, faults and messages like any other test, and a cluster serves only one test", () =>
    Effect.gen(function* () {
      const challenge = find("5b")!
      yield* start(findStrategy(challenge, defaultStrategy(challenge))!.layer)
      const { record, result } = yield* test({ nemesis: ["partition", "loss"], nemesisInterval: "10 seconds" })
      assert.deepStrictEqual([result.valid, result.anomalies], [true, []])
      const { servers } = result.results.net as any
      assert.isBelow(servers.recvCount, servers.sendCount, "messages were lost")
      assert.isTrue(record.journal.some(({ message }) => message.src === "c0"))
      assert.match((yield* Effect.flip(test({}))).message, /the cluster test is in use/)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("waits for a supervisor that is briefly unavailable", () =>
    Effect.gen(function* () {
      yield* start(kafka.control)
      yield* Effect.forEach(["n0", "n1"], supervise)
      const { result } = yield* test({})
      assert.deepStrictEqual([result.valid, result.anomalies], [true, []])
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("finds a log that mixes up its records", () =>
    Effect.gen(function* () {
      const { layer } = kafka.broken.find(({ finds }) => finds === "int-nonmonotonic-poll")!
      yield* start(layer)
      const { result } = yield* test({})
      assert.isFalse(result.valid)
      assert.include(
        result.anomalies.map(({ name }) => name),
        "int-nonmonotonic-poll"
      )
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("refuses to pause or crash nodes that have no supervisor", () =>
    Effect.gen(function* () {
      yield* start(kafka.control)
      assert.match((yield* Effect.flip(test({ nemesis: ["crash"] }))).message, /require glomers cluster up/)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
