/** The logs and committed offsets of a single node, and the journal from which it recovers them. */
import { Context, Effect, Layer, Option, type Schema } from "effect"
import { isList, type Offsets, type RpcError } from "../../protocol/index.ts"
import { NodeLimits, StateJournal, type Storage, type StorageError } from "../../services/index.ts"
import type { Entry } from "../shared/OffsetTree.ts"
import * as Poll from "../shared/Poll.ts"
import { Change } from "../shared/Topics.ts"

/** Each operation is one step, and returns once the state that it saw is as safe as `Durability` requires. */
export class LocalLogs extends Context.Service<
  LocalLogs,
  {
    /** Appends a record, and returns its offset. */
    append(key: string, record: Schema.Json): Effect.Effect<number, RpcError>
    /** The records of each log from an offset on, within the limits of a reply. */
    poll(offsets: Offsets): Effect.Effect<Poll.Records, RpcError>
    /** Committed offsets only grow: a lower offset is ignored. */
    commit(offsets: Offsets): Effect.Effect<void, RpcError>
    /** Logs without a committed offset are left out. */
    committed(keys: ReadonlyArray<string>): Effect.Effect<Offsets, RpcError>
  }
>()("glomers/challenges/log/LocalLogs") {
  static readonly layer: Layer.Layer<LocalLogs, StorageError, Storage> = Layer.effect(
    LocalLogs,
    Effect.gen(function* () {
      const limits = yield* NodeLimits
      // These maps and arrays are changed in place, and never leave this layer. As a fold over the immutable `Topics`,
      // 100,000 sends took half as much CPU time again: this node does little else for a request.
      const logs = new Map<string, Array<Entry>>()
      const committed = new Map<string, number>()

      const apply = (change: Change): void => {
        if (isList(change)) {
          const log = logs.get(change[0]) ?? create(change[0])
          log.push([log.length, change[1]])
        } else {
          higher(change).forEach(([key, offset]) => committed.set(key, offset))
        }
      }
      const create = (key: string): Array<Entry> => {
        const log: Array<Entry> = []
        logs.set(key, log)
        return log
      }
      const higher = (offsets: Offsets) =>
        Object.entries(offsets).filter(([key, offset]) => offset > (committed.get(key) ?? -1))
      /** All records, but only the latest commit of each log. */
      const compacted = (): ReadonlyArray<Change> => [
        ...[...logs].flatMap(([key, log]) => log.map(([, record]) => [key, record] as const)),
        ...[...committed].map(([key, offset]) => ({ [key]: offset }))
      ]
      const journal = yield* StateJournal.open("log", Change, apply, compacted)

      /** Decides on a result and perhaps a change, which is applied and recorded. */
      const step = <A>(decide: () => readonly [A, Option.Option<Change>]): Effect.Effect<A, RpcError> =>
        Effect.flatten(
          journal.appendIf(() => {
            const decision = StateJournal.withAnswer(journal, decide())
            if (Option.isSome(decision[1])) {
              apply(decision[1].value)
            }
            return decision
          })
        )
      const read = <A>(get: () => A): Effect.Effect<A, RpcError> => Effect.tap(Effect.sync(get), journal.durable)

      return LocalLogs.of({
        append: (key, record) => step(() => [logs.get(key)?.length ?? 0, Option.some([key, record])]),
        poll: (offsets) =>
          read(() =>
            Poll.select(
              limits,
              Object.entries(offsets),
              (from, max, key) => logs.get(key)?.slice(from, from + max) ?? []
            )
          ),
        commit: (offsets) => step(() => [undefined, higher(offsets).length > 0 ? Option.some(offsets) : Option.none()]),
        committed: (keys) =>
          read(() =>
            Object.fromEntries(keys.flatMap((key) => (committed.has(key) ? [[key, committed.get(key)!]] : [])))
          )
      })
    })
  )
}
