/**
 * A counter in one key of `seq-kv`, without retries: every addition is sent to all nodes, and each tries the same
 * compare-and-set, from the sum that it knows to that sum plus the addition. It then counts the addition in any case.
 *
 * After emilioziniades/gossip-gloomers, whose author wondered why it works. The store always has the sum of the node
 * that wrote last. The next compare-and-set of that node succeeds, unless another node with the same sum was faster,
 * and then the store has that node's sum. So once all nodes have all additions, the store has them too.
 *
 * That only holds if no node counts an addition twice, and the design does not prevent it: a node repeats an addition
 * until it is acknowledged. In the smallest run that fails, one node adds 4 and the acknowledgement is lost. The other
 * node counts another 4, and the store has 8. Partitions do the same.
 *
 * An addition costs 4n − 2 messages, and a read two.
 */
import { Effect, Schedule, Schema, Semaphore } from "effect"
import * as Rpc from "../../../protocol/Rpc.ts"
import { Counter } from "../../../protocol/WorkloadCalls.ts"
import { SeqKv } from "../../../services/Kv.ts"
import { Node } from "../../../services/Node.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Policy from "../../../services/Policy.ts"
import * as Delta from "../Delta.ts"

export const layer = (kind: Delta.Kind): NodeLayer =>
  Counter.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const scope = yield* Effect.scope
      const store = (yield* SeqKv).collection({ key: Schema.String, value: Schema.Int })
      yield* Policy.retryForever(
        Effect.catchTag(store.createIfNotExists(key, 0), "KeyAlreadyExists", () => Effect.void)
      )

      /** The sum of all additions that this node has received. */
      let sum = 0
      const oneAtATime = yield* Semaphore.make(1)
      const count = (delta: number) =>
        oneAtATime.withPermit(
          Effect.gen(function* () {
            const known = sum
            sum = yield* Delta.add(kind, known, delta)
            yield* Effect.catchTag(store.cas(key, known, sum), "PreconditionFailed", () => Effect.void)
          })
        )
      yield* node.handle(Add, ({ delta }) => Effect.as(count(delta), {}))

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* Delta.add(kind, sum, delta)
          for (const peer of node.peers) {
            yield* node
              .call(Add, peer, { delta }, { schedule: patience })
              .pipe(Effect.retry({ while: ({ _tag }) => _tag === "Timeout" }), Effect.ignore, Effect.forkIn(scope))
          }
          yield* count(delta)
          return {}
        }),
        read: () => Effect.map(store.read(key), (value) => ({ value }))
      }
    })
  )

const key = "counter"

/** Sends an addition to another node. Its reply is the acknowledgement. */
const Add = Rpc.make("count", { request: { delta: Schema.Int } })

/** How long a node waits for an acknowledgement before it sends the addition again. */
const patience = Schedule.duration("2 seconds")
