/** The disk of a node in a cluster on NATS: its folder in `--data-dir`, or in the cluster's default directory. */
import { Effect, type FileSystem, Layer, Path, Schedule } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Node } from "../../../src/services/Node.ts"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import type { DiskChoice } from "../../../src/services/storage/DiskChoice.ts"
import { lock } from "../../../src/services/storage/lock.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import * as ClusterUse from "../../nats/ClusterUse.ts"
import type { Lease, Names } from "../../nats/Lease.ts"
import { retryWhileAway } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Membership } from "../../nats/NatsNode.ts"
import type { Address } from "../../nats/Settings.ts"
import { cannotRun } from "../../plan/CannotRun.ts"
import * as DataDirectory from "./DataDirectory.ts"
import * as DefaultDataDirectory from "./DefaultDataDirectory.ts"
import * as FolderGuard from "./FolderGuard.ts"

export interface Options extends Pick<DiskChoice, "folder"> {
  readonly server: Address
  readonly dataDir: string | undefined
}

/**
 * Guards the data of a node, whichever process opens its folder. If the membership names a node, this waits or fails
 * with `CannotRun` as `Admission` says. That happens before the node takes its name from a working process.
 */
export const make = Effect.fnUntraced(function* ({ candidate, cluster, node }: Membership, options: Options) {
  const { dataDir, folder, server } = options
  if (folder === "none") {
    return { ...unguarded, directory: undefined }
  }
  const services = yield* Effect.context<FileSystem.FileSystem | Path.Path>()
  const { nodes } = yield* retryWhileAway(NatsCluster.join(cluster, candidate))
  const directory = dataDir ?? (yield* retryWhileAway(DefaultDataDirectory.open(cluster, server)))
  // A test gives each node an empty folder for a while, which is no move.
  if (
    (yield* ClusterUse.isTested) ||
    (dataDir === undefined && (yield* DefaultDataDirectory.isOutOfReach(directory)))
  ) {
    return { ...unguarded, directory }
  }
  const guard = yield* retryWhileAway(FolderGuard.make(cluster, nodes, directory, server))
  const admit = (id: NodeId) => Effect.provideContext(retryWhileAway(guard.admit(id)), services)
  if (node !== undefined) {
    const first = yield* admit(node)
    const admitted = yield* first._tag === "Wait"
      ? Effect.andThen(
          Effect.logWarning(`${node} waits: ${first.text}`),
          Effect.repeat(admit(node), { while: ({ _tag }) => _tag === "Wait", schedule: Schedule.spaced(500) })
        )
      : Effect.succeed(first)
    yield* admitted._tag === "Start" ? Effect.void : cannotRun(admitted.text)
  }
  const hasRunHere = (id: NodeId) => Effect.map(admit(id), ({ facts }) => facts.folder.journals !== undefined)
  const names: Names = {
    preferred: node === undefined ? yield* Effect.filter(nodes, hasRunHere) : [],
    refusalOf: (id) => Effect.map(admit(id), (admitted) => (admitted._tag === "Start" ? undefined : admitted.text))
  }
  const isOurs = (id: NodeId) => Effect.map(admit(id), ({ facts }) => facts.folder.record?.cluster === facts.cluster.id)
  return { directory, isOurs, names, prepare: guard.begin }
})

const unguarded = { names: {}, isOurs: () => Effect.succeed(true), prepare: () => Effect.succeed(Effect.void) }

/**
 * Like {@link make}, for a node whose folder this process opens. Also fails if the node could not use that folder. A
 * `--data-dir` in which the node stores nothing is still locked.
 */
export const ofBuiltIn = Effect.fnUntraced(function* (membership: Membership, options: Options) {
  const { node } = membership
  const guard = yield* make(membership, options)
  const directory = guard.directory ?? options.dataDir
  if (directory === undefined) {
    return { ...guard, storage: Layer.empty, announcement: Layer.empty }
  }
  const isUsual = options.dataDir === undefined
  const check = (id: NodeId) =>
    Effect.mapError(DataDirectory.check(directory, id), ({ text }) =>
      cannotRun(isUsual ? `${text}; ${DataFolder.alternatives}` : text)
    )
  yield* node === undefined ? Effect.void : check(node)

  const announce = Effect.fnUntraced(
    function* ({ id }: Node["Service"]) {
      yield* Effect.logInfo(`${id} keeps its data in ${yield* DataFolder.pathOf(directory, id)}`)
    },
    Effect.provideService(Path.Path, yield* Path.Path)
  )
  return {
    names: guard.names,
    /** Locks the folder of the node whose name this process has taken. */
    prepare: Effect.fnUntraced(function* (lease: Lease) {
      yield* node === undefined ? check(lease.node) : Effect.void
      const folder = yield* DataFolder.pathOf(directory, lease.node)
      // A paused predecessor ends once it resumes, but a node of another cluster would keep the folder.
      yield* (yield* guard.isOurs(lease.node)) ? DataFolder.lockOnceFree(lease.node, folder) : lock(folder)
      return yield* guard.prepare(lease, true)
    }),
    storage: DataDirectory.layer(directory, Storage.layer),
    /** Logs a folder that the user has not named. */
    announcement: isUsual ? Layer.effectDiscard(Node.use(announce)) : Layer.empty
  }
})
