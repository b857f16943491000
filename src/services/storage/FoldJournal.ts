/** The journal of a fold that only one node has: each record is an item. */
import { Effect, Result, Schema, type Scope } from "effect"
import * as FoldCodec from "../shared/FoldCodec.ts"
import * as Journal from "./Journal.ts"
import { Storage } from "./Storage.ts"
import type { StorageError } from "./StorageError.ts"

export interface FoldJournal<Item>
  extends
    Pick<
      Journal.Journal<Schema.Json>,
      "appendUnsafe" | "hasUnwrittenUnsafe" | "refusalUnsafe" | "sync" | "usageUnsafe"
    >,
    Pick<FoldCodec.ItemCodec<Item>, "writeOrThrow"> {
  /**
   * Replaces all records by the items of `compact`, if the journal has grown long. `rebuild` returns the items of the
   * state that other items build.
   */
  compactIfDueUnsafe(compact: () => ReadonlyArray<Item>, rebuild: FoldCodec.SnapshotOptions<Item>["rebuild"]): void
}

/** Opens the log called `name` until the scope closes. Fails if it has an item that the fold refuses. */
export const open = Effect.fnUntraced(function* <Item>(
  name: string,
  fold: { readonly item: Schema.Codec<Item, unknown> } & FoldCodec.Strictness
): Effect.fn.Return<
  { readonly journal: FoldJournal<Item>; readonly recovered: ReadonlyArray<Item> },
  StorageError,
  Storage | Scope.Scope
> {
  const items = FoldCodec.ofItems(`an item of "${name}"`, fold.item, fold)
  const snapshots = FoldCodec.ofSnapshots(`the snapshot of "${name}", from compact,`, fold.item, fold)
  const { log, recovered: records } = yield* (yield* Storage).open<Schema.Json>(name, Schema.Any, {
    kind: "local",
    isWrite: () => true,
    review: () => items.refusalOf
  })
  const recovered = records.map((json) => Result.getOrThrowWith(items.read(json), (reason) => new Error(reason)))
  for (const warning of records.flatMap((json, index) => items.warningsOf(json, recovered[index]!))) {
    yield* Effect.logWarning(warning)
  }
  const journal = yield* Journal.make(name, log)
  return {
    recovered,
    journal: {
      ...journal,
      writeOrThrow: items.writeOrThrow,
      compactIfDueUnsafe: (compact, rebuild) => {
        if (journal.isCheckpointDue()) {
          Result.match(Result.flatMap(snapshots.encode(compact(), { rebuild }), journal.unlessTooLarge), {
            onSuccess: (json) => journal.checkpointUnsafe(json),
            onFailure: journal.postponeUnsafe
          })
        }
      }
    }
  }
})
