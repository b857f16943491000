/** Gathers the facts by which `Admission` decides, and keeps the records of a running node up to date. */
import { Effect, Equal, FileSystem, Option, Schema, Semaphore } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import { isDiskFull } from "../../../src/services/storage/FileWrites.ts"
import { ownerOnly } from "../../../src/services/storage/Files.ts"
import * as Bucket from "../../nats/Bucket.ts"
import * as ClusterUse from "../../nats/ClusterUse.ts"
import * as Lease from "../../nats/Lease.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Address } from "../../nats/Settings.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import * as Admission from "./Admission.ts"
import * as EarlierReleases from "./EarlierReleases.ts"
import * as NodeFolder from "./NodeFolder.ts"
import { type NodeRecord, Stored } from "./NodeRecord.ts"

/** The guard of the folders that the nodes of an existing cluster have in a directory. */
export const make = Effect.fnUntraced(function* (
  cluster: NatsCluster.ClusterName,
  nodes: ReadonlyArray<NodeId>,
  directory: string,
  { servers }: Address
) {
  const fileSystem = yield* FileSystem.FileSystem
  const id = yield* NatsCluster.idOf(cluster)
  const records = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Stored)
  const origins = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Schema.String)
  const recordOf = Effect.fnUntraced(function* (node: NodeId) {
    const entry = yield* records.read(`node/${node}`)
    return Option.isSome(entry) ? entry.value.value : (yield* EarlierReleases.recordOnServer(cluster, node)).record
  })
  const isUpWithData = Effect.fnUntraced(function* (peer: NodeId) {
    const record = yield* recordOf(peer)
    if (!record?.hasWrites || !(yield* Lease.isAnswering(cluster, peer))) {
      return false
    }
    // The process that answers may be an empty successor of the one that wrote the record.
    const start = record.starts.at(-1)!.id
    return start === EarlierReleases.startOf(id, peer) || start === (yield* Lease.lastOwner(cluster, peer))
  })

  /** Decides on a node's start, and changes nothing. */
  const admit = Effect.fnUntraced(function* (node: NodeId) {
    // A running node writes its folder first. So in this order, its folder never looks older than the server's record.
    const recorded = yield* recordOf(node)
    const { hasLogs, ...found } = yield* NodeFolder.read(yield* DataFolder.pathOf(directory, node))
    const record = found.record ?? (yield* EarlierReleases.recordOfFolder(cluster, node, found.path, hasLogs))
    const folder = { ...found, record }
    const origin = Option.getOrUndefined(yield* origins.read("origin"))?.value
    const facts = { node, folder, recorded, cluster: { id, origin, size: nodes.length }, isPeerUp: false }
    // Asking a paused peer takes seconds, so only a node that would wait asks.
    const peers = Admission.admit(facts)._tag === "Wait" ? nodes.filter((peer) => peer !== node) : []
    const isPeerUp = (yield* Effect.forEach(peers, isUpWithData, { concurrency: "unbounded" })).includes(true)
    return { ...Admission.admit({ ...facts, isPeerUp }), facts }
  })

  /** Admits a node, and gives the cluster that node's origin unless it has one. Fails unless the node may start. */
  const claim = Effect.fnUntraced(
    function* (node: NodeId) {
      const admitted = yield* admit(node)
      if (admitted._tag !== "Start") {
        return yield* cannotRun(admitted.text)
      }
      if (admitted.origin !== null && admitted.facts.cluster.origin === undefined) {
        yield* origins.update("origin", admitted.origin, 0)
      }
      return admitted
    },
    Effect.retry({ while: ({ _tag }) => _tag === "Conflict", times: 100 })
  )

  /** Records a start, and then the node's progress until the scope closes. Returns the effect that reports at once. */
  const begin = Effect.fnUntraced(function* ({ isHeld, node, owner }: Lease.Lease) {
    const { facts, isKnown, origin, starts, warning } = yield* claim(node)
    const { journals, path } = facts.folder
    yield* warning === undefined ? Effect.void : Effect.logWarning(warning)
    // The cluster knows whether its own clients have written, which the items of a replica do not always show.
    if (journals?.hasWrites && (journals.kind !== "replica" || !isKnown)) {
      yield* ClusterUse.recordFolder(cluster, path)
    }
    yield* facts.folder.isMarked ? NodeFolder.dropLostJournals(path) : Effect.void
    const start = { id: owner, progress: 0 }
    const fixed = { cluster: id, servers, origin, place: EarlierReleases.placeOf(path) }

    const report = Effect.gen(function* () {
      const entry = Option.getOrUndefined(yield* records.read(`node/${node}`))
      const folder = yield* NodeFolder.read(path)
      if (folder.journals === undefined || !isHeld()) {
        return
      }
      const { progress, ...content } = folder.journals
      // Progress never falls, even if an older folder is put in the place of the running node's.
      start.progress = Math.max(start.progress, progress)
      const record: NodeRecord = { ...fixed, ...content, starts: [...starts, { ...start }] }
      if (!Equal.equals(record, entry?.value) || !Equal.equals(record, folder.record)) {
        yield* NodeFolder.write(path, record)
        yield* records.update(`node/${node}`, record, entry?.revision ?? 0)
      }
      if (folder.isMarked && facts.folder.isMarked) {
        // The operator may have created this folder only in order to mark it.
        yield* Effect.ignore(fileSystem.chmod(path, ownerOnly.mode))
        yield* fileSystem.remove(`${path}/replaced`, { recursive: true })
      }
    }).pipe(Semaphore.makeUnsafe(1).withPermit, Effect.provideService(FileSystem.FileSystem, fileSystem))

    const { remind } = yield* Nats
    const warn = (error: { readonly message: string }) =>
      remind(`The progress of ${node} is not recorded`, CannotRun.because(error).text)
    const reportOrWarn = Effect.catch(report, warn)
    // A node on a full disk still answers reads. A conflict is a predecessor's last report.
    const mayContinue = (error: Effect.Error<typeof report>) =>
      error._tag === "Conflict" || (error._tag === "PlatformError" && isDiskFull(error))
    yield* Effect.catchIf(report, mayContinue, warn)
    yield* Effect.addFinalizer(() => Effect.timeoutOption(reportOrWarn, "2 seconds"))
    yield* reportOrWarn.pipe(Effect.delay(reportInterval), Effect.forever, Effect.forkScoped)
    return reportOrWarn
  })

  return { admit, begin, claim }
})

/** The time between two reports. The journals' own count of their progress may be another second behind. */
const reportInterval = "4 seconds"
