/** The disk of a node in a cluster on NATS: its folder in `--data-dir`, or in the cluster's default directory. */
import { Effect, FileSystem, Layer, Option, Path, Schema } from "effect"
import * as Os from "node:os"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Node } from "../../../../src/services/Node.ts"
import * as DataFolder from "../../../../src/services/storage/DataFolder.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import * as Bucket from "../../../nats/Bucket.ts"
import { retryWhileAway } from "../../../nats/Nats.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import type { Membership } from "../../../nats/NatsNode.ts"
import { CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import * as DefaultDataDirectory from "../../command-flags/DefaultDataDirectory.ts"
import * as DataDirectory from "./DataDirectory.ts"

/**
 * Finds the directory. Fails with `CannotRun` if the membership names a node that could not use its folder there.
 * `isUsed` is false if the node only locks its folder, and stores nothing in it.
 */
export const make = Effect.fnUntraced(function* (
  { candidate, cluster, node }: Membership,
  dataDir: Option.Option<string>,
  isUsed: boolean
) {
  const fileSystem = yield* FileSystem.FileSystem
  const { directory, nodes } = Option.isSome(dataDir)
    ? { directory: dataDir.value, nodes: [] }
    : yield* retryWhileAway(
        Effect.all({
          nodes: Effect.map(NatsCluster.join(cluster, candidate), (record) => record.nodes),
          directory: DefaultDataDirectory.of(cluster)
        })
      )
  const check = (node: NodeId) =>
    Effect.mapError(DataDirectory.check(directory, node), ({ text }) =>
      cannotRun(Option.isSome(dataDir) ? text : `${text}; ${alternatives}`)
    )
  // Checked before the node takes its name from a working process.
  yield* node === undefined ? Effect.void : check(node)

  const announce = Effect.fnUntraced(
    function* ({ id }: Node["Service"]) {
      yield* Effect.logInfo(`${id} keeps its data in ${yield* DataFolder.pathOf(directory, id)}`)
    },
    Effect.provideService(Path.Path, yield* Path.Path)
  )

  return {
    /** The nodes that have run in the default directory before. */
    nodes: yield* Effect.filter(nodes, (id) => Effect.isSuccess(fileSystem.access(`${directory}/${id}/cluster`))),
    /** Locks the folder of the node whose name this process has taken. */
    prepare: Effect.fnUntraced(function* (taken: NodeId) {
      yield* node === undefined ? check(taken) : Effect.void
      const created = yield* NatsCluster.createdAt(cluster)
      const isNew = yield* Effect.mapError(DataDirectory.claim(directory, taken, created), CannotRun.because)
      yield* isUsed ? warnIfMoved(cluster, taken, directory, isNew) : Effect.void
    }),
    storage: DataDirectory.layer(directory, Storage.layer),
    /** Logs a folder that the user has not named. */
    announcement: Option.isSome(dataDir) ? Layer.empty : Layer.effectDiscard(Node.use(announce))
  }
})

/** For a node without a folder. */
export const none: Effect.Success<ReturnType<typeof make>> = {
  nodes: [],
  prepare: () => Effect.void,
  storage: Layer.empty,
  announcement: Layer.empty
}

const alternatives = "name another folder with --data-dir, or run without a disk with --durability memory"

/**
 * Logs a warning if a node's folder lacks the data of its last run: the folder is new, as on a disk that is not
 * mounted, or the node has run elsewhere since. A folder names the place where it was last used, and a copy keeps that
 * name. A test's temporary folder inside the node's usual folder does not count as a move.
 */
const warnIfMoved = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  node: NodeId,
  dataDir: string,
  isNew: boolean
) {
  const folder = `${Os.hostname()}:${(yield* Path.Path).resolve(dataDir)}`
  const folders = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  const key = `folder/${node}`
  const usual = Option.map(yield* folders.read(key), ({ value }) => value)
  if (Option.exists(usual, (parent) => folder.startsWith(`${parent}/`))) {
    return
  }
  const fileSystem = yield* FileSystem.FileSystem
  const file = `${yield* DataFolder.pathOf(dataDir, node)}/place`
  const place = yield* Effect.option(fileSystem.readFileString(file))
  const isOutdated = (latest: string): boolean => latest !== folder && Option.exists(place, (last) => last !== latest)
  if (Option.isSome(usual) && (isNew || isOutdated(usual.value))) {
    const wayBack = `start ${node} with that folder as its --data-dir, or with a copy of it`
    yield* Effect.logWarning(
      `${node} starts without the data that it had in ${usual.value}: writes that only ${node} had stored are missing. ` +
        (isNew
          ? `To restore them, ${wayBack}`
          : `If that folder was a mistake, stay with this one. Otherwise ${wayBack}`)
    )
  }
  yield* folders.write(key, folder)
  yield* Effect.mapError(fileSystem.writeFileString(file, folder), CannotRun.because)
})
