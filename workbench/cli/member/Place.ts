/**
 * The place where a node last had its data: a machine and a directory. The server stores that place, and so does the
 * node's folder, whose copy keeps it. So a node can tell a copy from a folder that is empty or outdated. The folder also
 * has the revision of the server's entry, which shows when it is the server that is outdated, as after a restore.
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
  const [file, revisionFile, mark] = [`${folder}/place`, `${folder}/place.revision`, `${folder}/replaced`]
  const here = `${Os.hostname()}:${(yield* Path.Path).resolve(directory)}`
  const places = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  const [placeKey, kindKey] = [`folder/${node}`, `replica/${node}`]

  const textOf = (path: string) => Effect.orElseSucceed(fileSystem.readFileString(path), () => "")

  const { revision = 0, value: latest } = Option.getOrUndefined(yield* places.read(placeKey)) ?? {}
  // A folder of 0.10.13 names no place, and a crash may have emptied the file.
  const named = (yield* textOf(file)) || undefined
  const [clusterId, folderRevision] = (yield* textOf(revisionFile)).split(" ")
  const isAhead = Number(folderRevision) > revision && clusterId === (yield* NatsCluster.idOf(cluster))
  const hasJournal = (yield* Journals.pathsIn(folder)).length > 0
  // 0.11.0 recorded no kind, and recorded a place even if its node then failed to start.
  const kind = Option.getOrUndefined(yield* places.read(kindKey))?.value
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
      const written = yield* places.write(placeKey, here)
      yield* fileSystem.writeFileString(file, here)
      yield* fileSystem.writeFileString(revisionFile, `${yield* NatsCluster.idOf(cluster)} ${written}`)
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
