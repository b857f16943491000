/**
 * Committed offsets in `lin-kv`: each node stores the commits that it received under its own key, several at a time.
 *
 * Only the node itself writes this key, but the last write of an earlier incarnation may arrive late. A refused
 * compare-and-set therefore reads the value again. Offsets only grow, so a write can be repeated after a timeout.
 */
import { Array, Context, Effect, Layer, Option, Schema } from "effect"
import { GroupCommit, LinKv, Node, NodeId, Policy, type RpcError } from "../../../index.ts"
import { Offsets } from "../../../protocol.ts"
import * as Topics from "../../shared/Topics.ts"

export class StoredCommits extends Context.Service<
  StoredCommits,
  {
    /** Waits until the offsets are stored. Fails as in `GroupCommit.bounded` if the store does not answer. */
    commit(offsets: Offsets): Effect.Effect<void, RpcError>
    /** Reads the commits of all nodes, so the result has every commit that was acknowledged before it began. */
    list(keys: ReadonlyArray<string>): Effect.Effect<Offsets, RpcError>
  }
>()("glomers/challenges/log/StoredCommits") {
  static readonly layer: Layer.Layer<StoredCommits, never, Node | LinKv> = Layer.effect(
    StoredCommits,
    Effect.gen(function* () {
      const node = yield* Node
      const store = (yield* LinKv).collection({ key: CommitsOf, value: Offsets })
      const own = ["committed", node.id] as const
      const untilAnswered = { schedule: Policy.resendUntilAnswered }
      const batches = yield* GroupCommit.bounded({
        bySize: true,
        run: Effect.fnUntraced(function* (batch: ReadonlyArray<Offsets>) {
          const current = yield* store.readOption(own, untilAnswered)
          const next = Topics.highest([...Option.toArray(current), ...batch])
          yield* Option.isSome(current)
            ? store.cas(own, current.value, next, untilAnswered)
            : store.createIfNotExists(own, next, untilAnswered)
          return batch
        }, Effect.retry(Policy.retryUntilSuccess))
      })

      return StoredCommits.of({
        commit: batches.submit,
        list: Effect.fnUntraced(function* (keys) {
          const stored = yield* Effect.forEach(node.nodeIds, (id) => store.readOption(["committed", id]), {
            concurrency: "unbounded"
          })
          return Topics.committed(Array.getSomes(stored).reduce(Topics.commit, Topics.empty), keys)
        })
      })
    })
  )
}

/** The key under which a node stores its commits. */
const CommitsOf = Schema.Tuple([Schema.Literal("committed"), NodeId])
