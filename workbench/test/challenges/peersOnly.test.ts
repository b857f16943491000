import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, Schema } from "effect"
import * as broadcast from "../../../src/challenges/3-broadcast/replicated.ts"
import { offered } from "../../../src/challenges/Challenge.ts"
import * as raft from "../../../src/challenges/lin-kv/raft.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { Node, type NodeProgram, OneWay, Rpc, RpcServer, TestNode } from "../../../src/index.ts"
import { Probe } from "../../../src/services/node/Probe.ts"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import { settle, withTime } from "../../../test/support/services/settle.ts"
import { withSamples } from "../../plan/Challenges.ts"
import { workloads } from "../../workloads/Workloads.ts"

/**
 * Starts a node, and lists the types that it registers. Each one-way message gets a receiver that takes any payload,
 * and records the sender.
 */
const start = Effect.fnUntraced(function* (layer: NodeProgram.NodeLayer) {
  const ofClients: Array<string> = []
  const calls: Array<string> = [Probe.type]
  const oneWays: Array<string> = []
  const senders: Array<string> = []
  const recordingNode = Effect.map(Node, (node) =>
    Node.of({
      ...node,
      handle: (rpc, handler) => (calls.push(rpc.type), node.handle(rpc, handler)),
      receive: ({ type }) => {
        oneWays.push(type)
        return node.receive(OneWay.make(type), (_, { src }) => Effect.sync(() => void senders.push(src)))
      }
    })
  )
  const recordingServer = Effect.map(RpcServer, (server) =>
    RpcServer.of({ handle: (rpc, handler) => (ofClients.push(rpc.type), server.handle(rpc, handler)) })
  )
  const recorded = Layer.provide(layer, [Layer.effect(Node, recordingNode), Layer.effect(RpcServer, recordingServer)])
  const node = yield* withTime(TestNode.start(recorded, { nodeIds: ["n1", "n2", "n3"], settings: Logger.layer([]) }))
  return { node, ofClients, calls, oneWays, senders }
})

/** Sends every internal call and message as a client and as a peer. Returns their types, and those for clients. */
const onlyPeersReach = Effect.fnUntraced(function* (layer: NodeProgram.NodeLayer) {
  const { calls, node, ofClients, oneWays, senders } = yield* start(layer)
  for (const type of oneWays) {
    yield* Effect.forEach(["c1", "n4", "lin-kv", "n2"], (src) => node.deliver(src, "n1", { type }))
  }
  yield* settle
  assert.deepStrictEqual(
    senders,
    oneWays.map(() => "n2")
  )
  for (const type of [...calls, ...oneWays]) {
    assert.strictEqual((yield* withTime(node.ask({ type, part: 0, call: 1 }))).code, 10, type)
  }
  for (const type of calls) {
    assert.notStrictEqual((yield* withTime(node.request("n2", "n1", { type }))).code, 10, type)
  }
  return { internal: [...calls, ...oneWays], ofClients }
})

describe.each(challenges)("the calls and messages between the nodes of $id", (challenge) => {
  const strategies = withSamples({ strategies: offered(challenge) })

  it.effect.each(strategies)("are closed to clients in the strategy %s", ([, { layer }]) =>
    Effect.gen(function* () {
      const { ofClients } = yield* onlyPeersReach(layer)
      assert.sameMembers(
        ofClients,
        workloads[challenge.workload].rpcs.calls.map(({ type }) => type)
      )
    })
  )
})

describe("a node that is not built in", () => {
  it.effect("keeps clients from the calls of its replicated state, and from the messages of its Raft", () =>
    Effect.gen(function* () {
      assert.match((yield* onlyPeersReach(broadcast.layer)).internal.join(), /snapshot of .*,replicate /)
      assert.isAbove((yield* onlyPeersReach(raft.layer({ hasLeases: false }))).internal.length, 5)
    })
  )

  it.effect("lets clients reach Node.serve, but not its own receivers", () =>
    Effect.gen(function* () {
      const own = Layer.merge(
        Node.serve(Rpc.make("own", { reply: { from: Schema.String } }), (_, { src }) => Effect.succeed({ from: src })),
        Layer.effectDiscard(Node.use((node) => node.receive(OneWay.make("news"), () => Effect.void)))
      )
      const { node, senders } = yield* start(Layer.provide(own, broadcast.layer))
      yield* Effect.forEach(["c1", "n1", "n2"], (src) => node.deliver(src, "n1", { type: "news" }))
      assert.include(yield* node.ask({ type: "own" }), { from: "c1" })
      assert.deepStrictEqual(senders, ["n1", "n2"])
    })
  )

  it.effect("refuses a client at node.handle, and logs once how to serve clients", () =>
    Effect.gen(function* () {
      const { entries, layer: settings } = LogRecorder.make()
      const own = Layer.effectDiscard(Node.use((node) => node.handle(Rpc.make("own"), () => Effect.succeed({}))))
      const node = yield* TestNode.start(own, { nodeIds: ["n1", "n2"], settings })
      const replies = yield* Effect.forEach(["c1", "n1", "n2", "n3"], (src) => node.request(src, "n1", { type: "own" }))
      assert.deepStrictEqual(
        replies.map(({ code, type }) => code ?? type),
        [10, "own_ok", "own_ok", 10]
      )
      assert.lengthOf(
        entries.filter(({ text }) => /toLayer.*Node\.serve/.test(text)),
        1
      )
    })
  )
})
