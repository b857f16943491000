/** The journal of a fold that only one node has: each record is an item. */
import { Effect, Result, Schema, type Scope } from "effect"
import * as FoldCodec from "../shared/FoldCodec.ts"
import * as Journal from "./Journal.ts"
import type { Storage } from "./Storage.ts"
import type { StorageError } from "./StorageError.ts"

export interface FoldJournal<Item> extends Pick<Journal.Journal<unknown>, "admitUnsafe" | "sync"> {
  /** Passes an item to `apply` as a restart would read it, and appends it. Appends nothing if either step throws. */
  appendUnsafe(item: Item, apply: (stored: Item) => void): void
  /** Replaces all records by the items of `compact`, if the journal has grown long. */
  compactIfDueUnsafe(compact: () => ReadonlyArray<Item>): void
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
  const { log, recovered: records } = yield* Journal.openLog<Schema.Json>(name, Schema.Any, () => items.refusalOf)
  const recovered = records.map((json) => Result.getOrThrowWith(items.read(json), (reason) => new Error(reason)))
  for (const warning of records.flatMap((json, index) => items.warningsOf(json, recovered[index]!))) {
    yield* Effect.logWarning(warning)
  }
  const journal = yield* Journal.make(log)
  return {
    recovered,
    journal: {
      admitUnsafe: journal.admitUnsafe,
      sync: journal.sync,
      appendUnsafe: (item, apply) => {
        const { json, value } = items.writeOrThrow(item)
        apply(value)
        journal.appendUnsafe(json)
      },
      compactIfDueUnsafe: (compact) => {
        if (journal.isCheckpointDue()) {
          Result.match(snapshots.encode(compact()), {
            onSuccess: (json) => journal.checkpointUnsafe(json),
            onFailure: journal.postponeUnsafe
          })
        }
      }
    }
  }
})
