/**
 * Ids without gaps: 0, 1, 2, … for the whole cluster, by compare-and-set on `lin-kv`.
 *
 * A node reserves one id per waiting request, one batch at a time, so each node has at most one update competing with
 * others. A single id costs at least four messages and needs the store, so this is neither fast nor available in a
 * partition: the price of a total order. If a compare-and-set times out, its ids may be taken, and are skipped.
 */
import { Effect, Option, Schema } from "effect"
import { TemporarilyUnavailable } from "../../../protocol/RpcError.ts"
import { UniqueIds } from "../../../protocol/WorkloadCalls.ts"
import * as GroupCommit from "../../../services/GroupCommit.ts"
import { LinKv } from "../../../services/Kv.ts"

/** Unavailable if `lin-kv` cannot be reached. */
export const layer = UniqueIds.toLayer(
  Effect.gen(function* () {
    const sequences = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
    const ids = yield* GroupCommit.make({
      run: (requests: ReadonlyArray<void>) =>
        sequences
          .update("unique-ids", (last) => Option.getOrElse(last, () => -1) + requests.length)
          .pipe(
            Effect.map((last) => requests.map((_, index) => last + 1 - requests.length + index)),
            Effect.catchTag("PreconditionFailed", () =>
              Effect.fail(new TemporarilyUnavailable({ text: "other nodes were faster each time" }))
            )
          )
    })
    return { generate: () => Effect.map(ids.submit(undefined), (id) => ({ id })) }
  })
)
