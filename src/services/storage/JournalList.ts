/**
 * The file `journals.json`, which lists the logs in a node's folder. A start reads it to notice a renamed or lost
 * journal, and other processes read it to learn what the folder holds. Only `JournalKeeper` writes it.
 */
import { Effect, FileSystem, Option, Schema } from "effect"
import { explain } from "../../protocol/Text.ts"
import { replaceFile } from "./FileWrites.ts"
import * as LogReader from "./LogReader.ts"
import { StorageError } from "./StorageError.ts"
import * as StoredFormat from "./StoredFormat.ts"

const format: StoredFormat.StoredFormat = { name: "journals", version: 1, since: "0.13.0" }

/** The log in the file `<name>.log`. */
export const Entry = Schema.Struct({
  name: Schema.String,
  /** A `log` belongs to no fold. The kind is `unknown` until a release that keeps this list has opened the file. */
  kind: Schema.Literals(["raft", "replica", "local", "log", "unknown"]),
  /** Whether the log has a command or an item. For the kind `unknown`, it only says that the file has a record. */
  hasWrites: Schema.Boolean,
  /** Whether the last accepted start had opened the log by the time that it answered `init`. */
  isOpenedAtStart: Schema.Boolean,
  /** Whether a start has created the log, and no start that opened it has been accepted yet. */
  isNew: Schema.Boolean
})
export interface Entry extends Schema.Schema.Type<typeof Entry> {}

export const JournalList = Schema.Struct({
  /** Rises after writes have been synced, and never before. It may be a second behind the logs. */
  progress: Schema.Natural,
  journals: Schema.Array(Entry)
})
export interface JournalList extends Schema.Schema.Type<typeof JournalList> {}

export const pathIn = (folder: string): string => `${folder}/journals.json`

/** Reads a folder's list, also while its node runs. None if there is no list, as in a folder of an earlier release. */
export const read = Effect.fnUntraced(
  function* (folder: string) {
    const path = pathIn(folder)
    const text = yield* (yield* FileSystem.FileSystem).readFileString(path)
    const damaged = (error: Schema.SchemaError) =>
      new StorageError({
        text: `${path} is damaged: ${explain(error)}. Restore the folder from a backup, or remove that file, which has no data of a fold`
      })
    const { format: found } = yield* Effect.mapError(Schema.decodeEffect(Header)(text), damaged)
    const problem = StoredFormat.refusal(format, found)
    return problem === undefined
      ? Option.some<JournalList>(yield* Effect.mapError(Schema.decodeEffect(Content)(text), damaged))
      : yield* new StorageError({ text: `${path}: ${problem}` })
  },
  Effect.catchReason("PlatformError", "NotFound", () => Effect.succeedNone),
  Effect.catchTag("PlatformError", (error) => Effect.fail(StorageError.because(error)))
)

/** Replaces a folder's list atomically, and syncs it. */
export const write = (folder: string, list: JournalList): Effect.Effect<void, StorageError, FileSystem.FileSystem> =>
  Effect.mapError(replaceFile(pathIn(folder), `${JSON.stringify({ format, ...list })}\n`), StorageError.because)

const Header = Schema.fromJsonString(Schema.Struct({ format: StoredFormat.StoredFormat }))

const Content = Schema.fromJsonString(JournalList)

/** The names of the listed journals whose writes are gone: the file is missing, or it lacks its header. */
export const lostIn = Effect.fnUntraced(function* (folder: string, { journals }: JournalList) {
  const fileSystem = yield* FileSystem.FileSystem
  const isLost = Effect.fnUntraced(function* ({ kind, name }: Entry) {
    const path = `${folder}/${name}.log`
    // The first releases wrote no header. A log gets its header when it is opened.
    const lacksHeader = ({ format, records }: LogReader.Contents) => !format && (kind !== "unknown" || !records.length)
    return !(yield* fileSystem.exists(path)) || Option.exists(yield* LogReader.readIfLog(path, 1), lacksHeader)
  })
  const written = journals.filter(({ hasWrites, kind }) => hasWrites && kind !== "log")
  return (yield* Effect.filter(written, isLost)).map(({ name }) => name)
})

/** The file by which an operator says that the writes of a journal are given up on purpose. */
export const markOf = (folder: string, name: string): string => `${folder}/${name}.dropped`

/** The list with this entry, in place of an entry of the same name. */
export const withEntry = (list: JournalList, entry: Entry): JournalList => ({
  ...list,
  journals: [...list.journals.filter(({ name }) => name !== entry.name), entry].toSorted((one, other) =>
    one.name < other.name ? -1 : 1
  )
})

/** The list after a start that has opened these logs was accepted. It forgets the other logs that are lost. */
export const accepted = (list: JournalList, opened: ReadonlySet<string>, lost: ReadonlyArray<string>): JournalList => ({
  ...list,
  journals: list.journals.flatMap(({ hasWrites, isNew, kind, name }) => {
    const isOpenedAtStart = opened.has(name)
    const isKept = isOpenedAtStart || !lost.includes(name)
    return isKept ? { name, kind, hasWrites, isOpenedAtStart, isNew: isNew && !isOpenedAtStart } : []
  })
})

/** The names of the folds that a start has created, and of those with writes that only the start before it opened. */
export const changesOf = (
  { journals }: JournalList,
  opened: ReadonlySet<string>
): { readonly begun: ReadonlyArray<string>; readonly abandoned: ReadonlyArray<string> } => {
  const namesOf = (matches: (entry: Entry) => boolean) =>
    journals.filter((entry) => entry.kind !== "log" && matches(entry)).map(({ name }) => name)
  return {
    begun: namesOf(({ isNew, name }) => isNew && opened.has(name)),
    abandoned: namesOf(({ hasWrites, isOpenedAtStart, name }) => hasWrites && isOpenedAtStart && !opened.has(name))
  }
}
