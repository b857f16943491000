/**
 * The place where a node last had its data: a machine and a directory. The server stores that place, and so does the
 * node's folder, whose copy keeps it. So a node can tell a copy from a folder that is empty or outdated. The server and
 * the folder also count the node's starts. If the folder's count is higher, the server was restored from a backup.
 */
import { Effect, FileSystem, Option, Path, Schema } from "effect"
import * as Os from "node:os"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import { describe } from "../../../src/services/storage/Files.ts"
import * as Bucket from "../../nats/Bucket.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import { cannotRun } from "../../plan/CannotRun.ts"
import { quoted } from "../../plan/Text.ts"
import * as Journals from "./Journals.ts"

export interface Place extends Effect.Success<ReturnType<typeof of>> {}

/**
 * Compares a node's folder in a directory with the node's last place, and changes nothing. `isReplica` is whether the
 * node gets its data back from its peers. For a program that is not built in, the server knows that from its last run.
 */
export const of = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  node: NodeId,
  directory: string,
  isReplica: boolean | undefined
) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* DataFolder.pathOf(directory, node)
  const [file, startsFile, mark] = [`${folder}/place`, `${folder}/starts`, `${folder}/replaced`]
  const here = `${Os.hostname()}:${(yield* Path.Path).resolve(directory)}`
  const places = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  const read = (key: string) => Effect.map(places.read(key), (entry) => Option.getOrUndefined(entry)?.value)
  const [placeKey, startsKey, kindKey] = [`folder/${node}`, `starts/${node}`, `replica/${node}`]
  const textOf = (path: string) => Effect.orElseSucceed(fileSystem.readFileString(path), () => "")

  const latest = yield* read(placeKey)
  // A folder of 0.10.13 names no place, and a crash may have emptied the file.
  const named = (yield* textOf(file)) || undefined
  const clusterId = yield* NatsCluster.idOf(cluster)
  const [countedFor, count] = (yield* textOf(startsFile)).split(" ")
  const startsOfFolder = (countedFor === clusterId && Number(count)) || 0
  const startsOfServer = Number(yield* read(startsKey)) || 0
  const isAhead = startsOfFolder > startsOfServer
  const hasJournal = (yield* Journals.pathsIn(folder)).length > 0
  // 0.11.0 recorded no kind, and recorded a place even if its node then failed to start.
  const kind = yield* read(kindKey)
  const isWhole = hasJournal || (kind === undefined && named === latest)
  const lacksData = latest !== undefined && !(isWhole && (isAhead || latest === here || (named ?? latest) === latest))
  const mayLackData = !lacksData || (isReplica ?? kind === "true") || (yield* Effect.isSuccess(fileSystem.access(mark)))

  const wayBack = `start ${node} with that folder as its --data-dir, or with a copy of it`
  return {
    folder,
    /** Whether the cluster knows this folder, or the folder of which it is a copy. */
    isKnown: latest !== undefined && !lacksData,
    /** Why the node must not start in this folder. */
    refusal: mayLackData
      ? undefined
      : `${folder} lacks the data that ${node} had in ${latest}, so acknowledged writes would be lost: ${wayBack}. ` +
        `If that data is gone for good, read "Replacing a disk" in docs/raft.md, and then run ${quoted(["mkdir", "-p", mark])}`,
    /** The warning for a node that starts without its data. */
    warning: lacksData
      ? `${node} starts without the data that it had in ${latest}: writes that only ${node} had stored are missing. ` +
        (hasJournal
          ? `If that folder was a mistake, stay with this one. Otherwise ${wayBack}`
          : `To restore them, ${wayBack}`)
      : undefined,
    /** Records that the node has its data in this folder from now on. */
    settle: Effect.gen(function* () {
      const starts = Math.max(startsOfFolder, startsOfServer) + 1
      yield* places.write(startsKey, String(starts))
      yield* places.write(placeKey, here)
      yield* fileSystem.writeFileString(file, here)
      yield* fileSystem.writeFileString(startsFile, `${clusterId} ${starts}`)
      if (yield* fileSystem.exists(mark)) {
        // The operator has created this folder only in order to mark it.
        yield* Effect.ignore(fileSystem.chmod(folder, 0o700))
        yield* fileSystem.remove(mark, { recursive: true })
      }
    }).pipe(Effect.catchTag("PlatformError", (error) => cannotRun(describe(error)))),
    /** Records whether the node gets all its data back from its peers. */
    recordKind: (isOnlyReplica: boolean) => places.write(kindKey, String(isOnlyReplica))
  }
})
