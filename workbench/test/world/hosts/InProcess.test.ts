import { assert, describe, it } from "@effect/vitest"
import { Clock, Console, Duration, Effect, Fiber, Layer, Random, Schema, type Scope } from "effect"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import { Init } from "../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Crash } from "../../../../src/protocol/RpcError.ts"
import * as OneWay from "../../../../src/protocol/OneWay.ts"
import * as Rpc from "../../../../src/protocol/Rpc.ts"
import { Node } from "../../../../src/services/Node.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import { StorageError } from "../../../../src/services/storage/StorageError.ts"
import * as Client from "../../../world/clients/Client.ts"
import type { CallError } from "../../../world/clients/Client.ts"
import { faults } from "../../../world/disk/SimulatedDisk.ts"
import * as Network from "../../../world/network/Network.ts"
import type { RunningNode } from "../../../world/hosts/NodeHost.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import { RpcServer } from "../../../../src/protocol/Rpcs.ts"

const Add = Rpc.make("add", { request: { item: Schema.String }, reply: { items: Schema.Array(Schema.String) } })
const Late = Rpc.make("late", { request: { millis: Schema.Finite }, reply: { at: Schema.Finite } })
const Now = Rpc.make("now", { reply: { wallMillis: Schema.Finite, monotonicMillis: Schema.Finite } })
const Draw = Rpc.make("draw", { reply: { number: Schema.Finite } })

const n0 = NodeId.make("n0")

/** A node that stores values, replies late on request, and reports its clock and a random number. */
const remembering: NodeLayer = Layer.effectDiscard(
  Effect.gen(function* () {
    const items: Array<string> = []
    const millisSinceStart = Effect.map(Clock.monotonicTimeNanos, (nanos) => Number(nanos) / 1_000_000)
    yield* Effect.logInfo("a node begins")
    yield* (yield* RpcServer).handle(Add, ({ item }) =>
      Effect.sync(() => {
        items.push(item)
        return { items: [...items] }
      })
    )
    yield* (yield* RpcServer).handle(Late, ({ millis }) =>
      Effect.andThen(
        Effect.sleep(millis),
        Effect.map(millisSinceStart, (at) => ({ at }))
      )
    )
    yield* (yield* RpcServer).handle(Now, () =>
      Effect.all({ wallMillis: Clock.currentTimeMillis, monotonicMillis: millisSinceStart })
    )
    yield* (yield* RpcServer).handle(Draw, () => Effect.map(Random.next, (number) => ({ number })))
  })
)

/** A node that replies once the value is on its disk. */
const storing: NodeLayer = Layer.effectDiscard(
  Effect.gen(function* () {
    const { log, recovered } = yield* (yield* Storage).open("items", Schema.String)
    const items = [...recovered]
    yield* (yield* RpcServer).handle(Add, ({ item }) =>
      Effect.suspend(() => {
        log.append(item)
        items.push(item)
        return Effect.as(log.sync, { items: [...items] })
      }).pipe(Effect.mapError(StorageError.toCrash))
    )
  })
)

interface Setting {
  readonly behaviour?: NodeLayer
  readonly skewMillis?: (node: string) => number
}

/** Runs a program with one uninitialised node, in simulated time. */
const withNode = <A, E>(
  program: (parts: {
    readonly time: VirtualTime.VirtualTime
    readonly network: Network.Network
    readonly node: RunningNode
    readonly connect: Client.Connect
    readonly init: Effect.Effect<unknown, CallError>
  }) => Effect.Effect<A, E, Scope.Scope>,
  { behaviour = remembering, skewMillis }: Setting = {}
) =>
  Effect.suspend(() => {
    const { host, network, run, time } = Simulation.make(behaviour, {
      seed: "1",
      skewMillis,
      latency: 0,
      latencyDistribution: "constant"
    })
    const connect = Client.make(network, time)
    const init = Effect.suspend(() => connect(n0).call(Init, { node_id: n0, node_ids: [n0] }))
    return run(Effect.scoped(Effect.flatMap(host.start(n0), (node) => program({ time, network, node, connect, init }))))
  })

const replies = (network: Network.Network) =>
  network.journal.filter(({ event, message }) => event === "send" && message.src === n0).map(({ message }) => message)

const nowMillis = (time: VirtualTime.VirtualTime) => time.nowNanos() / 1_000_000

describe("InProcess", () => {
  it.effect("runs a behaviour that clients can call", () =>
    withNode(({ connect, init }) =>
      Effect.gen(function* () {
        yield* init
        const client = connect(n0)
        yield* client.call(Add, { item: "a" })
        assert.deepStrictEqual(yield* client.call(Add, { item: "b" }), { items: ["a", "b"] })
      })
    )
  )

  it.effect("loses all state in every crash, and needs a new init afterwards", () =>
    withNode(({ connect, init, node }) =>
      Effect.gen(function* () {
        yield* init
        for (const item of ["a", "b", "c"]) {
          assert.deepStrictEqual(yield* connect(n0).call(Add, { item }), { items: [item] })
          yield* node.crash
          yield* node.restart
          const refusal = yield* Effect.flip(connect(n0).call(Add, { item }))
          assert.strictEqual(refusal._tag, "TemporarilyUnavailable")
          yield* init
        }
      })
    )
  )

  it.effect("neither sends nor receives messages after a crash", () =>
    withNode(({ connect, init, network, node }) =>
      Effect.gen(function* () {
        yield* init
        const unanswered = yield* Effect.forkChild(Effect.flip(connect(n0).call(Late, { millis: 10 })))
        yield* Effect.sleep("5 millis")
        yield* node.crash
        const error = yield* Effect.flip(connect(n0, Duration.millis(100)).call(Add, { item: "a" }))
        assert.strictEqual(error._tag, "Timeout")
        assert.strictEqual((yield* Fiber.join(unanswered))._tag, "Timeout")
        assert.deepStrictEqual(
          replies(network).map(({ body }) => body.type),
          ["init_ok"]
        )
      })
    )
  )

  it.effect("stops cleanly on request, receives no more messages, and can be restarted", () =>
    withNode(({ connect, init, node }) =>
      Effect.gen(function* () {
        const failure = yield* Effect.forkChild(node.failure)
        yield* init
        yield* node.stop!
        const error = yield* Effect.flip(connect(n0, Duration.millis(100)).call(Add, { item: "a" }))
        assert.strictEqual(error._tag, "Timeout")
        yield* node.restart
        yield* init
        assert.deepStrictEqual(yield* connect(n0).call(Add, { item: "b" }), { items: ["b"] })
        assert.isUndefined(failure.pollUnsafe())
      })
    )
  )

  it.effect("does not resume work from before a crash after the restart", () =>
    withNode(({ connect, init, network, node }) =>
      Effect.gen(function* () {
        yield* init
        yield* Effect.forkChild(Effect.exit(connect(n0).call(Late, { millis: 200 })))
        yield* Effect.sleep("5 millis")
        yield* node.crash
        yield* node.restart
        yield* init
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(
          replies(network).map(({ body }) => body.type),
          ["init_ok", "init_ok"]
        )
      })
    )
  )

  it.effect.each([
    { steps: [] },
    { steps: ["pause"] },
    { steps: ["stop", "pause"] },
    { steps: ["crash", "pause"] }
  ] as const)(
    "restarts without the work of its earlier start, and is not paused, after the steps $steps",
    ({ steps }) =>
      withNode(({ connect, init, network, node }) =>
        Effect.gen(function* () {
          yield* init
          yield* Effect.forkChild(Effect.exit(connect(n0).call(Late, { millis: 200 })))
          yield* Effect.sleep("5 millis")
          yield* Effect.forEach(steps, (step) => node[step]!)
          yield* node.restart
          yield* init
          yield* Effect.sleep("1 second")
          assert.notInclude(
            replies(network).map(({ body }) => body.type),
            "late_ok"
          )
        })
      )
  )

  it.effect("queues messages while it is paused, and handles them in order afterwards", () =>
    withNode(({ connect, init, node, time }) =>
      Effect.gen(function* () {
        yield* init
        yield* node.pause
        const calls = yield* Effect.forEach(["a", "b", "c"], (item) =>
          connect(n0)
            .call(Add, { item })
            .pipe(
              Effect.map(({ items }) => ({ items, at: nowMillis(time) })),
              Effect.forkChild({ startImmediately: true })
            )
        )
        yield* Effect.sleep("300 millis")
        yield* node.resume
        assert.deepStrictEqual(yield* Fiber.joinAll(calls), [
          { items: ["a"], at: 300 },
          { items: ["a", "b"], at: 300 },
          { items: ["a", "b", "c"], at: 300 }
        ])
      })
    )
  )

  it.effect("holds timers while it is paused, then fires overdue timers in order and the others on time", () =>
    withNode(({ connect, init, network, node }) =>
      Effect.gen(function* () {
        yield* init
        const calls = yield* Effect.forEach([20, 10, 500], (millis) =>
          Effect.forkChild(connect(n0).call(Late, { millis }), { startImmediately: true })
        )
        yield* Effect.sleep("5 millis")
        yield* node.pause
        yield* Effect.sleep("295 millis")
        yield* node.resume
        const ats = (yield* Fiber.joinAll(calls)).map(({ at }) => at)
        assert.deepStrictEqual(ats, [300, 300, 500])
        const answered = replies(network).map(({ dest }) => dest as string)
        assert.deepStrictEqual(answered, ["c0", "c2", "c1", "c3"])
      })
    )
  )

  it.effect("fires overdue timers after a pause before it handles queued messages", () =>
    withNode(({ connect, init, network, node }) =>
      Effect.gen(function* () {
        yield* init
        const late = yield* Effect.forkChild(connect(n0).call(Late, { millis: 10 }), { startImmediately: true })
        yield* Effect.sleep("5 millis")
        yield* node.pause
        const add = yield* Effect.forkChild(connect(n0).call(Add, { item: "a" }), { startImmediately: true })
        yield* Effect.sleep("50 millis")
        yield* node.resume
        yield* Fiber.joinAll([late, add])
        assert.deepStrictEqual(
          replies(network).map(({ body }) => body.type),
          ["init_ok", "late_ok", "add_ok"]
        )
      })
    )
  )

  it.effect("crashes at once even while it is paused with a pending request", () =>
    withNode(({ connect, init, node, time }) =>
      Effect.gen(function* () {
        yield* init
        yield* Effect.forkChild(Effect.exit(connect(n0).call(Late, { millis: 10 })), { startImmediately: true })
        yield* Effect.sleep("5 millis")
        yield* node.pause
        yield* Effect.sleep("5 millis")
        const before = nowMillis(time)
        yield* node.crash
        assert.strictEqual(nowMillis(time), before)
      })
    )
  )

  it.effect("is never paused after a restart", () =>
    withNode(({ init, node }) =>
      Effect.gen(function* () {
        yield* init
        yield* node.pause
        yield* node.crash
        yield* node.restart
        yield* init
      })
    )
  )

  it.effect("stops with its scope even while it is paused with a pending request", () =>
    withNode(({ connect, init, node }) =>
      Effect.gen(function* () {
        yield* init
        yield* Effect.forkChild(Effect.exit(connect(n0).call(Late, { millis: 10 })), { startImmediately: true })
        yield* Effect.sleep("5 millis")
        yield* node.pause
      })
    )
  )

  it.effect("has its own wall clock, and shares the monotonic clock with all nodes", () =>
    withNode(
      ({ connect, init }) =>
        Effect.gen(function* () {
          yield* init
          yield* Effect.sleep("1 second")
          assert.deepStrictEqual(yield* connect(n0).call(Now, {}), {
            wallMillis: VirtualTime.epochMillis + 1000 - 250,
            monotonicMillis: 1000
          })
        }),
      { skewMillis: (node) => (node === n0 ? -250 : 0) }
    )
  )

  it.effect("keeps a changed clock across restarts, and its timers drift with that clock", () =>
    withNode(({ connect, init, node, time }) =>
      Effect.gen(function* () {
        yield* init
        yield* Effect.sleep("1 second")
        yield* node.setClock!({ aheadMillis: 5000, driftPpm: -200_000 })
        yield* node.crash
        yield* node.restart
        yield* init
        yield* Effect.sleep("10 seconds")
        assert.deepStrictEqual(yield* connect(n0).call(Now, {}), {
          wallMillis: VirtualTime.epochMillis + 11_000 + 5000 - 2000,
          monotonicMillis: 9000
        })
        assert.deepStrictEqual(yield* connect(n0).call(Late, { millis: 800 }), { at: 9800 })
        assert.strictEqual(nowMillis(time), 12_000)
      })
    )
  )

  it.effect("keeps synced data through a crash of its machine", () =>
    withNode(
      ({ connect, init, node }) =>
        Effect.gen(function* () {
          yield* init
          yield* connect(n0).call(Add, { item: "a" })
          yield* node.crash
          yield* node.restart
          yield* init
          assert.deepStrictEqual(yield* connect(n0).call(Add, { item: "b" }), { items: ["a", "b"] })
        }),
      { behaviour: storing }
    )
  )

  it.effect("has a working disk after a restart, whatever fault the disk had before", () =>
    Effect.forEach(faults, (fault) =>
      withNode(
        ({ connect, init, node }) =>
          Effect.gen(function* () {
            assert.isFalse(node.disk!.isUsed())
            yield* init
            assert.isTrue(node.disk!.isUsed())
            node.disk!.setFault(fault)
            const error = yield* Effect.flip(connect(n0).call(Add, { item: "a" }))
            assert.strictEqual(error._tag, fault === "failing" ? "Crash" : "Timeout")
            yield* node.crash
            yield* node.restart
            yield* init
            yield* connect(n0).call(Add, { item: "b" })
          }),
        { behaviour: storing }
      )
    )
  )

  it.effect("does not handle completed disk operations while it is paused", () =>
    withNode(
      ({ connect, init, network, node }) =>
        Effect.gen(function* () {
          yield* init
          const added = yield* Effect.forkChild(connect(n0).call(Add, { item: "a" }), { startImmediately: true })
          // The node has received the request, and its disk is still writing.
          yield* Effect.yieldNow
          yield* node.pause
          yield* Effect.sleep("1 second")
          assert.deepStrictEqual(
            replies(network).map(({ body }) => body.type),
            ["init_ok"]
          )
          yield* node.resume
          assert.deepStrictEqual(yield* Fiber.join(added), { items: ["a"] })
        }),
      { behaviour: storing }
    )
  )

  it.effect("draws the same random numbers in every run, and different numbers after a restart", () =>
    Effect.gen(function* () {
      const draws = withNode(({ connect, init, node }) =>
        Effect.gen(function* () {
          yield* init
          const first = yield* connect(n0).call(Draw, {})
          yield* node.crash
          yield* node.restart
          yield* init
          return [first, yield* connect(n0).call(Draw, {})]
        })
      )
      const [first, second] = yield* draws
      assert.notDeepEqual(first, second)
      assert.deepStrictEqual(yield* draws, [first, second])
    })
  )

  it.effect("records its log", () =>
    withNode(({ init, node }) =>
      Effect.gen(function* () {
        yield* init
        assert.match((yield* node.log).join("\n"), /timestamp=2026-01-01T00:00:00.000Z .*a node begins/)
      })
    )
  )

  it.effect("records Console output in its log", () =>
    withNode(
      ({ init, node }) =>
        Effect.gen(function* () {
          yield* init
          assert.deepStrictEqual(yield* node.log, ["begins with { items: 2 }", "with care"])
        }),
      {
        behaviour: Layer.effectDiscard(
          Effect.andThen(Console.log("begins with", { items: 2 }), Console.error("with care"))
        )
      }
    )
  )

  it.effect("fails, with its log, when it sends a message to an unknown node", () =>
    withNode(
      ({ init, node }) =>
        Effect.gen(function* () {
          yield* init
          const failure = yield* Effect.flip(node.failure)
          assert.strictEqual(failure.message, 'n0 sent a message to n9, which does not exist: {"type":"gossip"}')
          assert.match(failure.log.join("\n"), /about to gossip/)
        }),
      {
        behaviour: Layer.effectDiscard(
          Effect.gen(function* () {
            const node = yield* Node
            yield* Effect.logInfo("about to gossip")
            yield* node.send(OneWay.make("gossip"), NodeId.make("n9"), {})
          })
        )
      }
    )
  )

  it.effect("fails, with its log, when its behaviour cannot be built", () =>
    withNode(
      ({ init, node }) =>
        Effect.gen(function* () {
          const refusal = yield* Effect.flip(init)
          assert.strictEqual(refusal._tag, "Crash")
          const failure = yield* Effect.flip(node.failure)
          assert.match(failure.message, /^n0 ended: .*no disk/)
          assert.match(failure.log.join("\n"), /looking for a disk/)
        }),
      {
        behaviour: Layer.effectDiscard(
          Effect.andThen(Effect.logError("looking for a disk"), Effect.fail(new Crash({ text: "no disk" })))
        )
      }
    )
  )
})
