/** Looks at the journals in a node's folder, without the schemas of their folds. */
import { Effect, FileSystem, Option, Schema } from "effect"
import * as LogReader from "../../../src/services/storage/LogReader.ts"

export interface Journal {
  /** `replica` is the journal of `Replicated.gossip`. A `local` journal may also be a log of `Storage`. */
  readonly kind: "empty" | "foreign" | "local" | "raft" | "replica"
  /** Whether it has a command or an item. The items of some replicas are only promises between nodes. */
  readonly hasWrites: boolean
}

/** The paths of the journals in a folder. A folder that cannot be read has none. */
export const pathsIn = (folder: string): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) => fileSystem.readDirectory(folder)).pipe(
    Effect.map((names) => names.filter((name) => name.endsWith(".log")).map((name) => `${folder}/${name}`)),
    Effect.orElseSucceed(() => [])
  )

/** The journals in a folder. */
export const allIn = (folder: string): Effect.Effect<ReadonlyArray<Journal>, never, FileSystem.FileSystem> =>
  Effect.flatMap(pathsIn(folder), Effect.forEach(inspect))

/** Reads the beginning of a journal. A file in another format, which a bridged program may write, is `foreign`. */
export const inspect = Effect.fnUntraced(function* (
  path: string
): Effect.fn.Return<Journal, never, FileSystem.FileSystem> {
  const contents = yield* Effect.option(LogReader.read(path, enoughBytes))
  if (Option.isNone(contents)) {
    return { kind: "foreign", hasWrites: false }
  }
  const { goodBytes, records } = contents.value
  const isLong = goodBytes >= enoughBytes
  if (records.some(isOfRaft)) {
    return { kind: "raft", hasWrites: isLong || records.some(hasCommand) }
  }
  return records.some(isOfReplica)
    ? { kind: "replica", hasWrites: isLong || records.some(hasItem) }
    : { kind: records.length === 0 ? "empty" : "local", hasWrites: records.length > 0 }
})

/** Without writes, a journal never gets this long. */
const enoughBytes = 1 << 20

const { Any, Array: List, Int, Struct, Union } = Schema

const isOfRaft = Schema.is(Struct({ nodeIds: List(Any), snapshot: Struct({ sessions: List(Any) }) }))

/** The entry with which a leader begins its term has no request. */
const hasCommand = Schema.is(
  Union([
    Struct({ entries: List(Any).check(Schema.makeFilter((all) => all.some(({ request }) => request !== undefined))) }),
    Struct({ snapshot: Struct({ sessions: Schema.NonEmptyArray(Any) }) })
  ])
)

const Items = Struct({ node: Schema.String, incarnation: Int, first: Int, items: List(Any) })

/** A checkpoint counts the items of each current log in `version`, and those of each retired log beside its name. */
const Checkpoint = Struct({
  nodeIds: List(Any),
  version: List(Int),
  view: Struct({ retired: Schema.optionalKey(List(Schema.Tuple([Any, Any, Int]))) })
})

const isOfReplica = Schema.is(Union([Items, Checkpoint]))

const hasItem = (record: unknown): boolean =>
  isOfReplica(record) &&
  ("items" in record || [...record.version, ...(record.view.retired ?? []).map(([, , count]) => count)].some(Boolean))
