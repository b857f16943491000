/**
 * Several `TestNode`s and the stores, wired to each other under the `TestClock`. Messages can be lost, links cut, and
 * nodes restarted with their disks.
 *
 * ```ts
 * const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced" })
 * yield* cluster.cut("n0", "n1")
 * yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
 * yield* cluster.restart("n0")
 * yield* cluster.heal
 * yield* TestClock.adjust("5 seconds")
 * assert.deepStrictEqual(yield* cluster.call("n1", Broadcast.read, {}), { messages: [7] })
 * ```
 */
import { Clock, Duration, Effect, Exit, Layer, Logger, Scope } from "effect"
import { TestClock } from "effect/testing"
import type { Body, Message } from "../../../src/protocol/Message.ts"
import type { AnyRpc, Reply, Request } from "../../../src/protocol/Rpc.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as Lifecycle from "../../../src/services/node/Lifecycle.ts"
import { Durability, type DurabilityLevel, StorageOfNode } from "../../../src/services/storage/Storage.ts"
import { HasFakePeers } from "../../../src/services/TestHooks.ts"
import type { TestBody, TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { withTime } from "./settle.ts"
import * as TestDisk from "./TestDisk.ts"
import type { Options as NodeOptions } from "../../../src/services/testing/TestNode.ts"
import * as TestNode from "./TestNode.ts"
import * as TestStore from "./TestStore.ts"

export interface TestCluster {
  /** `n0`, `n1`, and so on. */
  readonly nodeIds: ReadonlyArray<string>
  /** All messages between nodes and stores, including lost ones. */
  readonly sent: ReadonlyArray<Message>
  readonly stores: { readonly [name in "lin-kv" | "seq-kv" | "lww-kv"]: TestStore.TestStore }

  /** Calls a node as a client, and advances the clock until it replies. */
  call<R extends AnyRpc>(id: string, rpc: R, request: Request<R>): Effect.Effect<Reply<R>, RpcError>
  /** Like `call`, with any body or its raw JSON text. Returns the body of the reply, which may be an error. */
  ask(id: string, body: TestBody | string): Effect.Effect<Body>
  /** Like `ask`, but as the peer `src`. The reply does not reach that peer. */
  askAs(src: string, id: string, body: TestBody): Effect.Effect<Body>
  /** The running incarnation of a node. Its calls do not advance the clock, so use it for concurrent requests. */
  node(id: string): TestNode.TestNode<unknown>
  disk(id: string): TestDisk.TestDisk

  /** Loses the messages that match, until `heal`. */
  lose(isLost: (message: Message) => boolean): Effect.Effect<void>
  /** Loses all messages between two nodes or stores, until `heal`. */
  cut(one: string, other: string): Effect.Effect<void>
  /** Loses all messages from and to a node or a store, until `heal`. Clients still reach a node. */
  isolate(id: string): Effect.Effect<void>
  readonly heal: Effect.Effect<void>

  /** Stops a node at once. It loses its memory, and what it has not synced to its disk. */
  crash(id: string): Effect.Effect<void>
  /** Crashes a node, and gives it an empty disk. */
  replaceDisk(id: string): Effect.Effect<void>
  /** Crashes a node if it runs, and starts it 20 ms later. Returns the reply to its `init`. */
  restart(id: string, options?: { readonly nodeIds?: ReadonlyArray<string> }): Effect.Effect<Body>
}

export interface Options extends Pick<NodeOptions, "onFailure"> {
  /** The number of nodes, 2 by default. */
  readonly nodes?: number
  /** Nodes that do not start with the others. `restart` starts them. */
  readonly late?: ReadonlyArray<string>
  readonly durability?: DurabilityLevel
  /** The time that a message takes, none by default. */
  readonly latency?: Duration.Input
  /** The characters that a link carries in a second. Its messages wait for each other. No limit by default. */
  readonly speed?: number
  /** Replaces defaults, such as those of `Policy`. Without a logger in it, nothing is logged. */
  readonly settings?: Layer.Layer<never>
  /** Replaces stores, or plays further nodes. */
  readonly peers?: { readonly [name: string]: TestPeer }
}

/** Starts and initialises the nodes, with one layer or a layer for each. Dies if a node cannot start. */
export const start = Effect.fnUntraced(function* (
  layer: NodeLayer<unknown> | ((id: string) => NodeLayer<unknown>),
  { late = [], ...options }: Options = {}
): Effect.fn.Return<TestCluster, never, Scope.Scope> {
  const {
    durability = "memory",
    latency = 0,
    nodes = 2,
    onFailure,
    peers = {},
    settings = Layer.empty,
    speed
  } = options
  const scope = yield* Effect.scope
  const nodeIds = Array.from({ length: nodes }, (_, index) => `n${index}`)
  const disks = new Map(nodeIds.map((id) => [id, TestDisk.make()]))
  const stores = { "lin-kv": TestStore.make(), "seq-kv": TestStore.make(), "lww-kv": TestStore.make() }
  const running = new Map<string, { readonly node: TestNode.TestNode<unknown>; readonly scope: Scope.Closeable }>()
  const sent: Array<Message> = []
  let losses: ReadonlyArray<(message: Message) => boolean> = []
  let timestamp = 0

  const services: { readonly [name: string]: TestPeer } = {
    ...Object.fromEntries(Object.entries(stores).map(([name, { peer }]) => [name, peer])),
    "lin-tso": () => Effect.sync(() => ({ type: "ts_ok", ts: timestamp++ })),
    ...peers
  }

  /** When each link will have carried the messages that were sent on it. */
  const busyUntil = new Map<string, number>()
  const transmit = Effect.fnUntraced(function* (message: Message, perSecond: number) {
    const [link, now] = [`${message.src} ${message.dest}`, yield* Clock.currentTimeMillis]
    const end = Math.max(now, busyUntil.get(link) ?? now) + (1_000 * JSON.stringify(message).length) / perSecond
    busyUntil.set(link, end)
    yield* Effect.sleep(end - now)
  })

  const carry: (message: Message) => Effect.Effect<void> = Effect.fnUntraced(function* (message) {
    const { body, dest, src } = message
    sent.push(message)
    if (losses.some((isLost) => isLost(message))) {
      return
    }
    yield* speed === undefined ? Effect.void : transmit(message, speed)
    yield* latency === 0 ? Effect.void : Effect.sleep(latency)
    const service = services[dest]
    if (service === undefined) {
      return yield* running.get(dest)?.node.deliver(src, dest, body) ?? Effect.void
    }
    const reply = yield* service(message)
    if (reply !== undefined) {
      yield* carry({ src: dest, dest: src, body: { in_reply_to: body.msg_id, ...reply } as Body })
    }
  })

  const run = Effect.fnUntraced(function* (id: string, members: ReadonlyArray<string> = nodeIds) {
    const own = yield* Scope.fork(scope)
    const storage = disks.get(id)!.storage()
    // A message in flight outlives its sender, but a crashed node sends no more.
    const send: TestPeer = (message) =>
      Effect.as(running.get(id)?.scope === own ? Effect.forkIn(carry(message), scope) : Effect.void, undefined)
    const node = yield* TestNode.run(typeof layer === "function" ? layer(id) : layer, {
      id,
      nodeIds: members,
      ...(onFailure && { onFailure }),
      peers: Object.fromEntries([...nodeIds, ...Object.keys(services)].map((name) => [name, send])),
      settings: Layer.mergeAll(
        Logger.layer([]),
        Layer.succeed(HasFakePeers, false),
        Layer.succeed(Lifecycle.ShutdownGrace, Duration.zero),
        Layer.succeed(Durability, durability),
        Layer.succeed(StorageOfNode, () => storage),
        settings
      )
    }).pipe(Scope.provide(own))
    running.set(id, { node, scope: own })
    return node
  })

  const node = (id: string) => running.get(id)!.node
  const lose: TestCluster["lose"] = (isLost) => Effect.sync(() => void (losses = [...losses, isLost]))
  const crash = Effect.fnUntraced(function* (id: string) {
    const incarnation = running.get(id)
    running.delete(id)
    disks.get(id)!.crash()
    yield* incarnation === undefined ? Effect.void : withTime(Scope.close(incarnation.scope, Exit.void))
  })

  const started = yield* Effect.forEach(
    nodeIds.filter((id) => !late.includes(id)),
    (id) => run(id)
  )
  const replies = yield* withTime(Effect.forEach(started, ({ init }) => init, { concurrency: "unbounded" }))
  const refusal = replies.find(({ type }) => type === "error")
  if (refusal !== undefined) {
    return yield* Effect.die(new Error(`a node did not start: ${JSON.stringify(refusal)}`))
  }

  return {
    nodeIds,
    sent,
    stores,
    call: (id, rpc, request) => withTime(Effect.suspend(() => node(id).call(rpc, request))),
    ask: (id, body) => withTime(Effect.suspend(() => node(id).ask(body))),
    askAs: (src, id, body) => withTime(Effect.suspend(() => node(id).request(src, id, body))),
    node,
    disk: (id) => disks.get(id)!,
    lose,
    cut: (one, other) => lose(({ dest, src }) => (src === one && dest === other) || (src === other && dest === one)),
    isolate: (id) => lose(({ dest, src }) => src === id || dest === id),
    heal: Effect.sync(() => void (losses = [])),
    crash,
    replaceDisk: (id) => Effect.map(crash(id), () => void disks.set(id, TestDisk.make())),
    restart: Effect.fnUntraced(function* (id, options) {
      yield* crash(id)
      yield* TestClock.adjust("20 millis")
      return yield* withTime((yield* run(id, options?.nodeIds)).init)
    })
  }
})
