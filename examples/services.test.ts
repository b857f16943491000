import { Config, Effect, Fiber, Layer, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import { fromStore, LinKv, Node, NodeId, NodeProgram, Rpc, RpcError, Rpcs, TestNode } from "glomers"
import { Echo } from "glomers/protocol"
import { assert, it } from "glomers/vitest"
import { answerPings, append, impatient, ping, Ping, readPatiently, signIn, watchPeers } from "./services.ts"

const Probe = Rpcs.make(
  Rpc.make("probe"),
  Rpc.make("probe_once"),
  Rpc.make("alive", { reply: { peers: Schema.Array(Schema.String) } })
)

const n2 = NodeId.make("n2")

const layerWith = (alive: typeof watchPeers) =>
  Probe.toLayer(
    Effect.gen(function* () {
      yield* answerPings
      const peers = yield* alive
      return {
        probe: () => Effect.as(ping(n2), {}),
        probe_once: () => Node.use((node) => Effect.as(node.call(Ping, n2, {}), {})),
        alive: () => Effect.map(peers, (peers) => ({ peers }))
      }
    })
  )

const layer = layerWith(Effect.succeed(Effect.succeed([])))

it.effect("a node answers the ping of a peer, and refuses that of a client", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.start(layer, { nodeIds: ["n1", "n2"], strict: true })
    assert.include(yield* node.request("n2", "n1", { type: "ping" }), { from: "n1" })
    assert.strictEqual((yield* Effect.flip(node.call(Ping, {})))._tag, "NotSupported")
  })
)

it.effect("a call to a silent peer times out when its schedule ends", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.start(layer, { nodeIds: ["n1", "n2"], strict: true })
    const call = yield* Effect.forkChild(Effect.flip(node.call(Probe.probe, {})))
    yield* TestClock.adjust("699 millis")
    assert.isUndefined(call.pollUnsafe())
    yield* TestClock.adjust("1 millis")
    assert.strictEqual((yield* Fiber.join(call))._tag, "Timeout")
  })
)

it.effect("a layer changes the timeout of calls that have no schedule", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.start(layer, { nodeIds: ["n1", "n2"], settings: impatient, strict: true })
    const call = yield* Effect.forkChild(Effect.flip(node.call(Probe.probe_once, {})))
    yield* TestClock.adjust("200 millis")
    assert.strictEqual((yield* Fiber.join(call))._tag, "Timeout")
  })
)

it.cluster("a timer finds the peers that answer", layerWith(watchPeers), { size: 3 }, ({ nodes, partition }) =>
  Effect.gen(function* () {
    const [one, two, three] = nodes
    yield* partition([one, two], [three])
    yield* Effect.sleep("3 seconds")
    assert.deepStrictEqual(yield* one.call(Probe.alive, {}), { peers: [two.id] })
  })
)

it.effect("an update creates a list, and then extends it", () =>
  Effect.gen(function* () {
    yield* append("k", 1)
    assert.deepStrictEqual(yield* append("k", 2), [1, 2])
  }).pipe(Effect.provide(LinKv.layerMemory))
)

it.effect("a patient read outlasts the errors of its store", () =>
  Effect.gen(function* () {
    let errors = 20
    const read = () => (errors-- > 0 ? Effect.fail(new RpcError.Crash({ text: "not yet" })) : Effect.succeed(7))
    const kv = fromStore("failing", { read, write: () => Effect.void, cas: () => Effect.void })
    const reading = yield* Effect.forkChild(Effect.provideService(readPatiently("k"), LinKv, kv))
    yield* TestClock.adjust("1 minute")
    assert.deepStrictEqual(yield* Fiber.join(reading), Option.some(7))
  })
)

it.effect("a node is present until it stops", () =>
  Effect.gen(function* () {
    const stores = Layer.succeedContext(yield* Effect.context<NodeProgram.Stores>())
    const isPresent = (yield* LinKv).collection({ key: Schema.String, value: Schema.Boolean }).read("n1")
    const start = TestNode.start(Layer.effectDiscard(signIn), { stores, strict: true })
    assert.isTrue(yield* Effect.scoped(Effect.andThen(start, isPresent)))
    assert.isFalse(yield* isPresent)
  }).pipe(Effect.provide(NodeProgram.layerMemory))
)

/** An echo node whose delay is a setting, so its layer can fail with a `ConfigError`. */
const configured = Echo.toLayer(
  Effect.gen(function* () {
    const millis = yield* Config.Int("ECHO_DELAY_MILLIS").pipe(Config.withDefault(1))
    return { echo: (request) => Effect.delay(Effect.succeed(request), millis) }
  })
)

it.cluster("a cluster takes a layer that reads a Config", configured, { size: 1 }, ({ nodes: [node] }) =>
  Effect.map(node.call(Echo.echo, { echo: 1 }), (reply) => assert.deepStrictEqual(reply, { echo: 1 }))
)

it.simulate("a workload takes a layer that reads a Config", configured, { workload: "echo", timeLimit: "1 second" })
