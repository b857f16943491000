import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Option, Queue, Schedule, Schema } from "effect"
import { ClusterName, subject } from "../../nats/NatsCluster.ts"
import * as NatsFaults from "../../nats/NatsFaults.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsTransport from "../../nats/NatsTransport.ts"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const [n0, n1, n2, c1] = ["n0", "n1", "n2", "c1"].map((name) => NodeId.make(name)) as [NodeId, NodeId, NodeId, NodeId]

/** The types and destinations of the next messages on a subject. */
const seen = (messages: Queue.Dequeue<{ json<A>(): A }>, count: number) =>
  Effect.map(Queue.takeN(messages, count), (all) =>
    all.map((each) => {
      const { body, dest } = each.json<{ readonly dest: string; readonly body: Body }>()
      return `${body.type} ${dest}`
    })
  )

describe.skipIf(!NatsServer.isInstalled)("the transport of a node under test", () => {
  it.live("loses and duplicates messages to nodes, visibly to observers, but none to clients", () =>
    Effect.gen(function* () {
      const { subscribe } = yield* Nats
      const [arrived, lost] = [yield* subscribe(subject(cluster, "to")), yield* subscribe(subject(cluster, "lost"))]
      const { transport } = yield* NatsFaults.makeTransport(cluster, n0, yield* NatsTransport.make(cluster, n0))
      const { send, sendUnsafe } = transport
      const set = (faults: NatsFaults.LinkFaults) =>
        NatsFaults.set(subject(cluster, "links", n0), NatsFaults.links, "a test", faults)
      const tell = (type: string) =>
        Effect.forEach([n1, n2, c1], (dest) => {
          const message = { src: n0, dest, body: { type } as Body }
          return Effect.andThen(
            send(message),
            Effect.sync(() => sendUnsafe(message))
          )
        })
      yield* set({ cut: [n1], loss: 0, duplicate: 0 })
      yield* tell("cut")
      assert.deepStrictEqual(yield* seen(arrived, 4), ["cut n2", "cut n2", "cut c1", "cut c1"])
      assert.deepStrictEqual(yield* seen(lost, 2), ["cut n1", "cut n1"])

      yield* set({ cut: [], loss: 1, duplicate: 1 })
      yield* tell("loss")
      assert.deepStrictEqual(yield* seen(arrived, 2), ["loss c1", "loss c1"])
      assert.deepStrictEqual(yield* seen(lost, 4), ["loss n1", "loss n1", "loss n2", "loss n2"])

      yield* set({ cut: [], loss: 0, duplicate: 1 })
      yield* tell("twice")
      assert.strictEqual((yield* seen(arrived, 10)).filter((each) => each === "twice n1").length, 4)

      yield* set({ cut: [], loss: 0, duplicate: 0 })
      yield* tell("usual")
      assert.strictEqual((yield* seen(arrived, 6)).length, 6)
      assert.strictEqual(yield* Queue.size(lost), 0)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("reports the number of requests from clients", () =>
    Effect.gen(function* () {
      const network = yield* NatsTransport.make(cluster, n0)
      const { countingRequests, transport } = yield* NatsFaults.makeTransport(cluster, n0, network)
      const { run } = countingRequests(transport)
      const received = yield* Queue.unbounded<string>()
      yield* Effect.forkScoped(run(({ body }) => Effect.sync(() => Queue.offerUnsafe(received, body.type))))
      const client = yield* NatsTransport.make(cluster, c1)
      const peer = yield* NatsTransport.make(cluster, n1)
      yield* client.send({ src: c1, dest: n0, body: { type: "init" } as Body })
      yield* client.send({ src: c1, dest: n0, body: { type: "read" } as Body })
      yield* peer.send({ src: n1, dest: n0, body: { type: "gossip" } as Body })
      yield* Queue.takeN(received, 3)
      assert.deepStrictEqual(
        yield* NatsFaults.set(subject(cluster, "links", n0), NatsFaults.links, "a test", NatsFaults.links.usual),
        Option.some({ requests: 1 })
      )
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})

const volume: NatsFaults.LeasedSetting<number, { readonly before: number }> = {
  value: Schema.Int,
  report: Schema.Struct({ before: Schema.Int }),
  usual: 1
}

/** Follows the setting, and returns its values in order. */
const follow = Effect.gen(function* () {
  const seen = yield* Queue.unbounded<number>()
  let current = volume.usual
  yield* NatsFaults.follow("volume", volume, (next) =>
    Effect.sync(() => {
      const before = current
      current = next
      Queue.offerUnsafe(seen, next)
      return { before }
    })
  )
  return Queue.take(seen)
})

describe.skipIf(!NatsServer.isInstalled)("a setting of a test", () => {
  it.live("returns to its default when its lease expires, or when it is released", () =>
    Effect.gen(function* () {
      const next = yield* follow
      assert.deepStrictEqual(yield* NatsFaults.set("volume", volume, "a", 7), Option.some({ before: 1 }))
      assert.deepStrictEqual([yield* next, yield* next], [7, 1])
      yield* NatsFaults.set("volume", volume, "a", 8)
      yield* NatsFaults.set("volume", volume, "a")
      assert.deepStrictEqual([yield* next, yield* next], [8, 1])
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(NatsFaults.LeaseTime, Duration.millis(100))
    )
  )

  it.live("stays in force while the server is down, because its lease cannot be renewed then", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      yield* follow
      yield* NatsFaults.set("volume", volume, "a", 7)
      yield* server.kill
      yield* Effect.sleep("1500 millis")
      yield* server.start
      const again = Effect.retry(NatsFaults.set("volume", volume, "a", 8), Schedule.spaced("20 millis"))
      assert.deepStrictEqual(yield* again, Option.some({ before: 7 }))
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(NatsFaults.LeaseTime, Duration.seconds(1))
    )
  )

  it.live("has one holder at a time, and none without a follower", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* NatsFaults.set("volume", volume, "a", 7), Option.none())
      yield* follow
      yield* NatsFaults.set("volume", volume, "a", 7)
      assert.strictEqual((yield* Effect.flip(NatsFaults.set("volume", volume, "b", 9)))._tag, "Held")
      yield* NatsFaults.set("volume", volume, "a")
      assert.deepStrictEqual(yield* NatsFaults.set("volume", volume, "b", 9), Option.some({ before: 1 }))
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
