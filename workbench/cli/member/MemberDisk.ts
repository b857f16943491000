/** The disk of a node in a cluster on NATS: its folder in `--data-dir`, or in the cluster's default directory. */
import { Effect, type FileSystem, Layer, Path, Schedule } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Node } from "../../../src/services/Node.ts"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import type { DiskChoice } from "../../../src/services/storage/DiskChoice.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import * as ClusterUse from "../../nats/ClusterUse.ts"
import type { Lease, Names } from "../../nats/Lease.ts"
import { Nats, retryWhileAway } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Membership } from "../../nats/NatsNode.ts"
import type { Address } from "../../nats/Settings.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import * as DataDirectory from "./DataDirectory.ts"
import * as DefaultDataDirectory from "./DefaultDataDirectory.ts"
import * as Journals from "./Journals.ts"
import * as Place from "./Place.ts"

export interface Options extends Pick<DiskChoice, "folder"> {
  readonly server: Address
  readonly dataDir: string | undefined
  /** Whether the node's strategy gets its data back from its peers. Of a bridged program, only its journals tell. */
  readonly isReplica?: boolean
}

/**
 * Guards the data of a node, whichever process opens its folder. Fails with `CannotRun` if the membership names a node
 * that would start without its data. That happens before the node takes its name from a working process.
 */
export const make = Effect.fnUntraced(function* ({ candidate, cluster, node }: Membership, options: Options) {
  const { dataDir, folder, server } = options
  if (folder === "none") {
    return { directory: undefined, names: {} satisfies Names, prepare: () => Effect.void }
  }
  const services = yield* Effect.context<FileSystem.FileSystem | Path.Path>()
  const { nodes } = yield* retryWhileAway(NatsCluster.join(cluster, candidate))
  const directory = dataDir ?? (yield* retryWhileAway(DefaultDataDirectory.open(cluster, server)))
  // A test gives each node an empty folder for a while, which is no move.
  if (yield* ClusterUse.isTested) {
    return { directory, names: {}, prepare: () => Effect.void }
  }

  const placeOf = (id: NodeId) => Place.of(cluster, id, directory, nodes.length > 1 && options.isReplica)
  const admit = (id: NodeId) =>
    Effect.tap(placeOf(id), ({ refusal }) => (refusal === undefined ? Effect.void : cannotRun(refusal)))
  yield* node === undefined ? Effect.void : retryWhileAway(admit(node))

  const hasRunHere = (id: NodeId) =>
    Effect.map(Effect.flatMap(DataFolder.pathOf(directory, id), Journals.pathsIn), (paths) => paths.length > 0)
  const names: Names = {
    preferred: yield* Effect.filter(nodes, hasRunHere),
    refusalOf: (id) =>
      Effect.provideContext(
        Effect.map(placeOf(id), ({ refusal }) => refusal),
        services
      )
  }

  const prepare = Effect.fnUntraced(function* (lease: Lease) {
    const place = yield* admit(lease.node)
    yield* place.warning === undefined ? Effect.void : Effect.logWarning(place.warning)
    // The cluster knows whether its own clients have written, which the items of a replica do not always show.
    const journals = yield* Journals.allIn(place.folder)
    if (journals.some(({ hasWrites, kind }) => hasWrites && (kind !== "replica" || !place.isKnown))) {
      yield* ClusterUse.recordFolder(cluster, place.folder)
    }
    const settle = Effect.andThen(
      place.settle,
      dataDir === undefined ? DefaultDataDirectory.nameServer(directory, server) : Effect.void
    ).pipe(Effect.provideContext(services))
    yield* keepRecorded({ ...place, settle }, lease, options.isReplica)
  })
  return { directory, names, prepare }
})

/**
 * Records a node's place as soon as its folder has a journal, because a node that never gets one has no data to lose.
 * It also records whether the node is a replica. Of a bridged program, only its written journals show that.
 */
const keepRecorded = Effect.fnUntraced(function* (
  place: Place.Place,
  { isHeld }: Lease,
  isReplica: boolean | undefined
) {
  const kinds = new Map<string, Journals.Journal["kind"]>()
  let isDone = false
  let recorded: boolean | undefined
  const look = Effect.gen(function* () {
    const paths = isDone || !isHeld() ? [] : yield* Journals.pathsIn(place.folder)
    for (const path of paths.filter((each) => (kinds.get(each) ?? "empty") === "empty")) {
      kinds.set(path, isReplica === undefined ? (yield* Journals.inspect(path)).kind : isReplica ? "replica" : "local")
    }
    const known = [...kinds.values()].filter((kind) => kind !== "foreign")
    if (paths.length === 0 || known.length === 0) {
      return
    }
    const isOnlyReplica = known.every((kind) => kind === "replica" || kind === "empty")
    yield* isOnlyReplica === recorded ? Effect.void : place.recordKind(isOnlyReplica)
    yield* recorded === undefined ? place.settle : Effect.void
    recorded = isOnlyReplica
    isDone = !isOnlyReplica || !known.includes("empty")
  })
  yield* look
  const { remind } = yield* Nats
  const again = Effect.catch(look, ({ text }) => remind("The place of this node's data is not recorded", text))
  yield* Effect.addFinalizer(() => Effect.ignore(Effect.timeout(look, "1 second")))
  yield* Effect.forkScoped(Effect.repeat(again, { until: () => isDone, schedule: soonThenSlowly }))
})

const soonThenSlowly = Schedule.concat(Schedule.upTo(Schedule.spaced(20), { times: 150 }), Schedule.spaced(250))

/**
 * Like {@link make}, for a node whose folder this process opens. Also fails if the node could not use that folder. A
 * `--data-dir` in which the node stores nothing is still locked.
 */
export const ofBuiltIn = Effect.fnUntraced(function* (membership: Membership, options: Options) {
  const { cluster, node } = membership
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
      const created = yield* NatsCluster.createdAt(cluster)
      yield* Effect.mapError(DataDirectory.claim(directory, lease.node, created), CannotRun.because)
      yield* guard.prepare(lease)
    }),
    storage: DataDirectory.layer(directory, Storage.layer),
    /** Logs a folder that the user has not named. */
    announcement: isUsual ? Layer.effectDiscard(Node.use(announce)) : Layer.empty
  }
})
