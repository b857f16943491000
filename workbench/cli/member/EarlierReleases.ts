/** Reads the side files, the keys on the server and the journals that earlier releases stored for a node. */
import { Effect, type FileSystem, Option, type PlatformError, Schema } from "effect"
import * as Os from "node:os"
import { dirname, resolve } from "node:path"
import { textOf } from "../../data/FoundFiles.ts"
import * as LogReader from "../../../src/services/storage/LogReader.ts"
import * as Bucket from "../../nats/Bucket.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import { CannotRun } from "../../plan/CannotRun.ts"
import type { NodeRecord } from "./NodeRecord.ts"

/** All starts of a node under earlier releases count as one start, which has this id. */
export const startOf = (clusterId: string, node: string): string => `${clusterId}/${node}`

/** The server's record of a node. */
export const recordOnServer = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName, node: string) {
  const keys = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  const read = (key: string) => Effect.map(keys.read(`${key}/${node}`), (entry) => Option.getOrUndefined(entry)?.value)
  const [place, isReplica, count] = yield* Effect.all([read("folder"), read("replica"), read("starts")])
  const id = yield* NatsCluster.idOf(cluster)
  const starts = [{ id: startOf(id, node), progress: 0 }]
  const kind = isReplica === "true" ? "replica" : "local"
  const record: NodeRecord | undefined =
    place === undefined ? undefined : { ...unrecorded, cluster: id, origins: [id], place, kind, starts }
  return { id, record, count: Number(count) || 0, hasKind: isReplica !== undefined }
})

/** The history of a cluster of 0.13.0, which stored only one origin. */
export const historyOnServer = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName) {
  const keys = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  return Option.getOrUndefined(
    Option.map(yield* keys.read("origin"), ({ value }) => ({ origins: [value], members: {} }))
  )
})

/** The record of a node's folder. It lists the server's start if the side files show that the node last ran there. */
export const recordOfFolder = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  node: string,
  folder: string,
  hasLogs: boolean
) {
  const { count, hasKind, id, record } = yield* recordOnServer(cluster, node)
  // A folder of 0.10.13 names no place, and a crash may have emptied a file.
  const read = (name: string) => Effect.map(textOf(`${folder}/${name}`), (text) => Option.getOrNull(text) || undefined)
  const [named, counted, created] = yield* Effect.mapError(
    Effect.all([read("place"), read("starts"), read("cluster")]),
    CannotRun.because
  )
  const [countedFor, starts] = counted?.split(" ") ?? []
  const isAhead = countedFor === id && Number(starts) > count
  const isInPlace = [placeOf(folder), named ?? record?.place].includes(record?.place)
  // 0.11.0 recorded no kind, and recorded a place even if its node then failed to start.
  if (record !== undefined && (hasLogs ? isAhead || isInPlace : !hasKind && named === record.place)) {
    return record
  }
  if (!hasLogs || created === undefined) {
    return undefined
  }
  // 0.12.0 names the folder's last cluster by its id too, and 0.11.0 only by the time of its creation.
  const origins = created === (yield* NatsCluster.createdAt(cluster)) ? [id] : [created, countedFor ?? created]
  return { ...unrecorded, cluster: origins[0]!, origins, place: "", kind: "local", starts: [] } satisfies NodeRecord
})

const unrecorded = { servers: [], node: null, counts: {}, hasWrites: true } as const

/** The machine and the directory of a node's folder. */
export const placeOf = (folder: string): string => `${Os.hostname()}:${resolve(dirname(folder))}`

/** The servers of the cluster that has this default directory. */
export const serversOf = (
  directory: string
): Effect.Effect<ReadonlyArray<string>, PlatformError.PlatformError, FileSystem.FileSystem> =>
  Effect.map(textOf(`${directory}/servers`), (text) => Option.getOrElse(text, () => "").split(","))

/** Tells a journal's kind by its first records. A bridged program may also write other files, which have no kind. */
export const inspect = (
  path: string
): Effect.Effect<
  Option.Option<Pick<NodeRecord, "hasWrites" | "kind">>,
  PlatformError.PlatformError,
  FileSystem.FileSystem
> => Effect.map(LogReader.readIfLog(path, enoughBytes), Option.map(summaryOf))

const summaryOf = ({ goodBytes, records }: LogReader.Contents): Pick<NodeRecord, "hasWrites" | "kind"> => {
  const isLong = goodBytes >= enoughBytes
  if (records.some(isOfRaft)) {
    return { kind: "raft", hasWrites: isLong || records.some(hasCommand) }
  }
  // An empty journal has nothing that a peer could not give back.
  return records.length === 0 || records.some(isOfReplica)
    ? { kind: "replica", hasWrites: isLong || records.some(hasItem) }
    : { kind: "local", hasWrites: true }
}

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
