/**
 * Ids without gaps: 0, 1, 2, … for the whole cluster, by compare-and-set on `lin-kv`.
 *
 * A node reserves one id per waiting request, one batch at a time, so each node has at most one update competing with
 * others. The store applies the reservations in one order, so no two of them overlap.
 *
 * Cost: a batch takes at least four messages, which is the price of a total order.
 *
 * Not guaranteed: any id without the store. If a request times out, or the network duplicates a compare-and-set, ids
 * may be reserved and never returned, which leaves a gap.
 */
import { Effect, type Layer, Option, Schema } from "effect"
import { GroupCommit, LinKv, RpcError, type RpcServer } from "../../../index.ts"
import { UniqueIds } from "../../../protocol.ts"

export const layer: Layer.Layer<never, never, RpcServer | LinKv> = UniqueIds.toLayer(
  Effect.gen(function* () {
    const sequences = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
    const ids = yield* GroupCommit.bounded({
      run: (requests: ReadonlyArray<void>) =>
        sequences
          .update("unique-ids", (last) => Option.getOrElse(last, () => -1) + requests.length)
          .pipe(
            Effect.map((last) => requests.map((_, index) => last + 1 - requests.length + index)),
            Effect.catchTag("PreconditionFailed", () =>
              Effect.fail(new RpcError.TemporarilyUnavailable({ text: "other nodes were faster each time" }))
            )
          )
    })
    return { generate: () => Effect.map(ids.submit(undefined), (id) => ({ id })) }
  })
)
