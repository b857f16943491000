/**
 * Runs a single node in a test. The test calls the node and controls time. The test fails if an assertion or a peer
 * fails, or if a state machine dies. A defect that the node survives prints a warning, unless the test is `strict`.
 * The node takes snapshots after a few commands, so that a short test reaches them.
 *
 * ```ts
 * it.effect("returns a value that was broadcast", () =>
 *   Effect.gen(function* () {
 *     const node = yield* TestNode.start(layer, { strict: true })
 *     yield* node.call(Broadcast.broadcast, { message: 7 })
 *     assert.deepStrictEqual(yield* node.call(Broadcast.read, {}), { messages: [7] })
 *   })
 * )
 * ```
 */
import {
  Cause,
  Clock,
  type Context,
  type Duration,
  Effect,
  Fiber,
  Latch,
  Layer,
  MutableRef,
  Ref,
  type Scope
} from "effect"
import { type Body, bodyOf } from "../../protocol/Message.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import { encoder } from "../../protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../../protocol/Rpc.ts"
import type { RpcError } from "../../protocol/RpcError.ts"
import type { Node } from "../Node.ts"
import { replyOf } from "../node/ConnectedNode.ts"
import * as NodeProgram from "../node/NodeProgram.ts"
import { errorOf } from "../node/PendingCalls.ts"
import * as TestCrash from "./TestCrash.ts"
import * as TestDefects from "./TestDefects.ts"
import { withLateReplies } from "../node/withLateReplies.ts"
import { HasFakePeers, IsInTest, TestHooks } from "../TestHooks.ts"
import { defaultLimits, earlySnapshots, NodeLimits } from "../shared/NodeLimits.ts"
import * as MemoryDisk from "./MemoryDisk.ts"
import { lastWriteTimeout } from "../storage/Durability.ts"
import { Durability, type DurabilityLevel, StorageOfNode } from "../storage/Storage.ts"
import type { StorageError } from "../storage/StorageError.ts"
import { make as makeWire, type TestBody, type TestPeers, TestTransport } from "../transport/TestTransport.ts"
import { Transport } from "../transport/Transport.ts"

/** A running node, and its messages. */
export interface TestNode<E = never> extends Context.Service.Shape<typeof TestTransport> {
  readonly id: NodeId

  /** Calls the node as client `c1`. Fails with the error in the reply. */
  call<R extends AnyRpc>(rpc: R, request: Request<R>): Effect.Effect<Reply<R>, RpcError>

  /** Sends any body, or its JSON text, as client `c1`, and returns the body of the reply. */
  ask(body: TestBody | string): Effect.Effect<Body>

  /** Sends the node its `init`, and returns the body of the reply. */
  readonly init: Effect.Effect<Body>

  /** The node's program, which runs until the scope closes or its input ends. */
  readonly program: Fiber.Fiber<void, E | StorageError>
}

/** A {@link TestNode} as `start` and `run` return it. */
export interface Restartable<E = never> extends TestNode<E> {
  /**
   * Crashes the node, and returns its initialised successor, which has the same options. The successor finds what was
   * synced to the disk, and the content of the default stores. No finalizer of the node reaches a store or a peer.
   * The successor starts only after those finalizers, so under a `TestClock` a finalizer that sleeps fails the test.
   * Its calls are interrupted instead, so a clean-up after a call needs `Effect.ensuring`, or a finalizer of its own.
   * The test also fails if a handler still waits for a peer in an acquisition, which cannot be interrupted.
   *
   * ```ts
   * it.effect("keeps a synced value after a crash", () =>
   *   Effect.gen(function* () {
   *     const node = yield* TestNode.start(layer, { durability: "synced" })
   *     yield* node.call(Broadcast.broadcast, { message: 7 })
   *     const restarted = yield* node.restart
   *     assert.deepStrictEqual(yield* restarted.call(Broadcast.read, {}), { messages: [7] })
   *   })
   * )
   * ```
   */
  readonly restart: Effect.Effect<Restartable<E>, never, Scope.Scope>
}

/** The cluster, the stores and the settings of a node in a test. */
export interface Options {
  /** The name of the node, `n1` by default. */
  readonly id?: string
  /** All nodes of the cluster. By default the node is alone. */
  readonly nodeIds?: ReadonlyArray<string>
  /**
   * Fake peers that answer the node's messages, by the name of the destination. At the test's end, a peer runs only
   * until it first waits. If that wait cannot be interrupted, the test must advance the clock past it. A peer's failure
   * on a call of the node's finalizers only leaves that call unanswered.
   *
   * ```ts
   * it.effect("returns the reply of its peer", () =>
   *   Effect.gen(function* () {
   *     const proxy = Node.serve(Counter.read, () => Node.use((node) => node.call(Counter.read, node.peers[0]!, {})))
   *     const node = yield* TestNode.start(proxy, {
   *       nodeIds: ["n1", "n2"],
   *       peers: { n2: () => Effect.succeed({ type: "read_ok", value: 7 }) }
   *     })
   *     assert.deepStrictEqual(yield* node.call(Counter.read, {}), { value: 7 })
   *   })
   * )
   * ```
   */
  readonly peers?: TestPeers
  /** The stores, by default in memory. With `NodeProgram.layerMaelstrom`, the node calls them as `peers`. */
  readonly stores?: Layer.Layer<NodeProgram.Stores, never, Node>
  /** Sets the node's `Durability`, as `--durability` does, and gives the node a disk in memory. */
  readonly durability?: DurabilityLevel
  /** A layer that replaces the node's defaults, such as those of `Policy`, or its loggers. */
  readonly settings?: Layer.Layer<never>
  /**
   * Fails the test if a timer or a handler dies, or if a reply to the node breaks its schema. A handler that dies
   * while `call` or `ask` still waits answers with error 13 instead, as it would to any client.
   */
  readonly strict?: boolean
  /**
   * Receives the defects of the node and the malformed replies to it, which then do not fail the test. A failure of
   * this function, such as that of an assertion, fails the test.
   */
  readonly onFailure?: (cause: Cause.Cause<unknown>) => Effect.Effect<void>
}

/** Runs a node and initialises it. Dies with the error of its layer if it cannot start. */
export const start = Effect.fnUntraced(function* <E>(
  layer: NodeProgram.NodeLayer<E>,
  options?: Options
): Effect.fn.Return<Restartable<E>, never, Scope.Scope> {
  return yield* initialised(yield* launchFirst(layer, options))
})

/** Runs a node without sending it `init`, so that the test can do that itself. */
export const run = Effect.fnUntraced(function* <E>(
  layer: NodeProgram.NodeLayer<E>,
  options: Options = {}
): Effect.fn.Return<Restartable<E>, never, Scope.Scope> {
  return (yield* launchFirst(layer, options)).node
})

/** One incarnation of a node. `failure` is empty, unless the node's layer could not be built. */
interface Launched<E> {
  readonly node: Restartable<E>
  readonly failure: Ref.Ref<Cause.Cause<E>>
}

/** Runs the first incarnation of a node, with new stores and an empty disk. */
const launchFirst = Effect.fnUntraced(function* <E>(
  layer: NodeProgram.NodeLayer<E>,
  options: Options = {}
): Effect.fn.Return<Launched<E>, never, Scope.Scope> {
  const unused = options.stores === undefined ? Object.keys(options.peers ?? {}).find(isStore) : undefined
  if (unused !== undefined) {
    console.warn(
      `The node uses a store in memory, and not the peer ${unused}. Add \`stores: NodeProgram.layerMaelstrom\`.`
    )
  }
  // The default stores are built once, so that they outlive a restart.
  const inMemory = yield* Effect.cached(Layer.buildWithScope(NodeProgram.layerMemory, yield* Effect.scope))
  return yield* launch(layer, options, options.stores ?? Layer.effectContext(inMemory), MemoryDisk.make())
})

const isStore = (name: string): boolean => /^((lin|seq|lww)-kv|lin-tso)$/.test(name)

/** A refusal of `init` has only the first line of an error, so the test dies with the layer's own error, if any. */
const initialised = Effect.fnUntraced(function* <E>({ failure, node }: Launched<E>): Effect.fn.Return<Restartable<E>> {
  const reply = yield* node.init
  if (reply.type !== "error") {
    return node
  }
  const cause = yield* Ref.get(failure)
  return yield* Effect.die(Cause.hasFails(cause) || Cause.hasDies(cause) ? Cause.squash(cause) : errorOf(reply))
})

/** Runs one incarnation of a node. */
const launch = Effect.fnUntraced(function* <E>(
  layer: NodeProgram.NodeLayer<E>,
  options: Options,
  stores: Layer.Layer<NodeProgram.Stores, never, Node>,
  disk: MemoryDisk.MemoryDisk
): Effect.fn.Return<Launched<E>, never, Scope.Scope> {
  const {
    durability,
    id = "n1",
    nodeIds = [id],
    onFailure,
    peers = {},
    settings = Layer.empty,
    strict = false
  } = options
  const isCleaningUp = yield* Ref.make(false)
  const { connection, failTest, isAwaited, test: transport } = yield* makeWire(peers, Ref.get(isCleaningUp))
  const isOver = yield* Latch.make()
  const crashed = MutableRef.make(false)
  const hasCrashed = () => crashed.current
  const defects = yield* TestDefects.make({ id, strict, onFailure, failTest, isAwaited })
  const end = (program: Fiber.Fiber<unknown, unknown>) =>
    Effect.andThen(isOver.open, Effect.catchCause(stop(id, program), failTest))
  const failure = yield* Ref.make<Cause.Cause<E>>(Cause.empty)
  const watched = Layer.tapCause(layer, (cause) => Ref.set(failure, cause))
  const program = yield* Effect.acquireRelease(
    NodeProgram.run(watched, TestCrash.stores(stores, hasCrashed)).pipe(
      withLateReplies,
      Effect.provide(settings),
      Effect.provide(durability === undefined ? Layer.empty : layerDisk(durability, disk)),
      Effect.updateService(NodeLimits, (limits) => (limits === defaultLimits ? earlySnapshots : limits)),
      Effect.provideService(
        Transport,
        TestCrash.connection(connection, (id) => Object.hasOwn(peers, id), hasCrashed)
      ),
      Effect.provideService(TestTransport, transport),
      Effect.provideService(TestHooks, {
        ...defects.hooks,
        endOfGrace: isOver.await,
        endOfLastSync: Effect.andThen(isOver.await, () => (hasCrashed() ? Effect.void : inRealTime(lastWriteTimeout))),
        beforeCleanUp: Ref.set(isCleaningUp, true)
      }),
      Effect.provideService(HasFakePeers, true),
      Effect.provideService(IsInTest, true),
      Effect.forkDetach({ startImmediately: true })
    ),
    Effect.fnUntraced(function* (program, test) {
      const wasUp = program.pollUnsafe() === undefined && (yield* Ref.get(failure)) === Cause.empty
      yield* end(program)
      yield* defects.onEnd(test, wasUp ? program.pollUnsafe() : undefined)
    })
  )
  const ask = (body: TestBody | string) => transport.request("c1", id, body)
  const node: Restartable<E> = {
    ...transport,
    id: NodeId.make(id),
    program,
    ask,
    call: (rpc, request) =>
      Effect.flatMap(
        Effect.suspend(() =>
          ask(
            bodyOf(rpc.request, encoder(rpc.request)(request), {
              type: rpc.type,
              msg_id: undefined,
              in_reply_to: undefined
            })
          )
        ),
        (body) => replyOf(rpc, id, body)
      ),
    init: ask({ type: "init", node_id: id, node_ids: nodeIds }),
    restart: Effect.gen(function* () {
      MutableRef.set(crashed, true)
      const left = disk.afterCrash()
      yield* end(program)
      return yield* initialised(yield* launch(layer, options, stores, left))
    })
  }
  return { node, failure }
})

/** Sleeps although the test's clock is frozen. */
const inRealTime = (duration: Duration.Input): Effect.Effect<void> =>
  Effect.provideService(Effect.sleep(duration), Clock.Clock, Clock.Clock.defaultValue())

const layerDisk = (durability: DurabilityLevel, { storage }: MemoryDisk.MemoryDisk): Layer.Layer<never> =>
  Layer.merge(
    Layer.succeed(Durability, durability),
    Layer.succeed(StorageOfNode, () => storage)
  )

/**
 * Stops a node at the end of a test. The test clock is frozen, so the timeout is in real time, below Vitest's own. It
 * consists of many short sleeps, which a busy machine stretches as much as it stretches the node's work.
 */
const stop = (id: string, program: Fiber.Fiber<unknown, unknown>): Effect.Effect<void> =>
  Effect.replicateEffect(inRealTime("20 millis"), 200).pipe(
    Effect.andThen(() =>
      Effect.die(
        new Error(
          `${id} did not stop: a finalizer or an uninterruptible effect still waits. ` +
            "Use `node.end`, and advance the clock before the test ends."
        )
      )
    ),
    (timeout) => Effect.raceFirst(Fiber.interrupt(program), timeout)
  )
