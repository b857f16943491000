/**
 * A counter in one key of `seq-kv`: every addition is sent to all nodes, and each tries the same compare-and-set once,
 * from the sum that it knows to that sum plus the addition. It then counts the addition in any case.
 *
 * After emilioziniades/gossip-gloomers, whose author wondered why it works. The store always has the sum of the node
 * that wrote last. The next compare-and-set of that node succeeds, unless another node with the same sum was faster,
 * and then the store has that node's sum. So once all nodes have all additions, the store has them too.
 *
 * That only holds if no node counts an addition twice, and the design does not prevent it: a node repeats an addition
 * until it is acknowledged. In the smallest run that fails, one node adds 4 and the acknowledgement is lost. The other
 * node counts another 4, and the store has 8. Partitions do the same.
 *
 * A read is a plain read of `seq-kv`. A node whose last compare-and-set failed may be shown an older sum, however long
 * it has waited. So even without a fault, a final read is occasionally wrong.
 *
 * An addition costs 4n − 2 messages, and a read two. The original has no bounds. Here, a node refuses additions while
 * `queuedRequests` of them wait for the store or for a peer, and a client waits for at most `Policy.WaitTimeout`.
 */
import { Effect, Fiber, FiberSet, type Layer, Schedule, Schema, SynchronizedRef } from "effect"
import { Node, type NodeId, Policy, Rpc, RpcError, type RpcServer, SeqKv } from "../../../index.ts"
import { Counter } from "../../../protocol.ts"
import { NodeLimits, Quota } from "../../../internal.ts"
import * as Delta from "../Delta.ts"

export const layer = (kind: Delta.Kind): Layer.Layer<never, RpcError, RpcServer | Node | SeqKv> =>
  Counter.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const timeout = yield* Policy.WaitTimeout
      const store = (yield* SeqKv).collection({ key: Schema.String, value: Schema.Int })
      yield* store.createIfNotExists(key, 0, { schedule: Policy.resendUntilAnswered }).pipe(
        Effect.catchTag("KeyAlreadyExists", () => Effect.void),
        Effect.retry(Policy.retryUntilSuccess)
      )

      /** The sum of all additions that this node has received. */
      const sum = yield* SynchronizedRef.make(0)
      const limits = yield* NodeLimits
      const uncounted = Quota.make(limits, "uncounted additions", "queuedRequests")
      const unacknowledged = Quota.make(limits, "unacknowledged additions", "queuedRequests")
      const fibers = yield* FiberSet.make<unknown, RpcError>()

      /** Adds a delta to the store, one at a time. The node's own sum grows even if the store does not answer. */
      const count = (delta: number) =>
        SynchronizedRef.modifyEffect(
          sum,
          Effect.fnUntraced(function* (known) {
            const next = yield* Effect.fromResult(Delta.add(kind, known, delta))
            const swap = Effect.catchTag(store.cas(key, known, next), "PreconditionFailed", () => Effect.void)
            return [yield* Effect.result(swap), next] as const
          })
        ).pipe(
          Effect.flatMap(Effect.fromResult),
          // Other nodes count the addition in any case, so an error must not be definite.
          Effect.mapError((error) => (error.definite ? new RpcError.Crash({ text: error.text }) : error)),
          Effect.as({}),
          countedIn(uncounted),
          FiberSet.run(fibers),
          Effect.flatMap(Fiber.join)
        )
      yield* node.handle(Add, ({ delta }) => Effect.andThen(admit(uncounted), count(delta)))

      const tell = (peer: NodeId, delta: number) =>
        node.call(Add, peer, { delta }, { schedule: untilAcknowledged }).pipe(Effect.retry(whileRefused), Effect.ignore)

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* Effect.fromResult(Delta.add(kind, yield* SynchronizedRef.get(sum), delta))
          yield* Effect.andThen(admit(uncounted), admit(unacknowledged))
          const tellAll = Effect.forEach(node.peers, (peer) => tell(peer, delta), { concurrency: "unbounded" })
          yield* FiberSet.run(fibers, countedIn(unacknowledged)(tellAll), { startImmediately: false })
          return yield* count(delta).pipe(Policy.within(timeout, "the store does not have the addition yet"))
        }),
        read: () => Effect.map(store.read(key), (value) => ({ value }))
      }
    })
  )

const key = "counter"

/** Sends an addition to another node. Its reply is the acknowledgement. */
const Add = Rpc.make("count", { request: { delta: Schema.Int } })

/** A node sends an addition again if it has no acknowledgement after two seconds. */
const untilAcknowledged = Schedule.spaced("2 seconds")

/** Retries an addition that a peer has refused. That is safe, because the peer has then not counted it. */
const whileRefused = untilAcknowledged.pipe(Policy.whileUnavailable)

const admit = (quota: Quota.Quota): Effect.Effect<void, RpcError> =>
  Effect.suspend(() => quota.refusal() ?? Effect.void)

const countedIn =
  (quota: Quota.Quota) =>
  <A, E>(work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.acquireUseRelease(
      Effect.sync(() => quota.add(1)),
      () => work,
      () => Effect.sync(() => quota.remove(1))
    )
