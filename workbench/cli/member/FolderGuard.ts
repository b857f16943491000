/** Gathers the facts by which `Admission` decides, and keeps the records of a running node up to date. */
import { createHash } from "node:crypto"
import { Array, Effect, Equal, FileSystem, Option, Semaphore, Stream } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import { isDiskFull } from "../../../src/services/storage/FileWrites.ts"
import { ownerOnly } from "../../../src/services/storage/Files.ts"
import { lock } from "../../../src/services/storage/lock.ts"
import * as Bucket from "../../nats/Bucket.ts"
import * as ClusterUse from "../../nats/ClusterUse.ts"
import * as Lease from "../../nats/Lease.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import type { Address } from "../../nats/Settings.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import * as Admission from "./Admission.ts"
import * as EarlierReleases from "./EarlierReleases.ts"
import type { Facts } from "./Facts.ts"
import * as History from "./History.ts"
import * as NodeFolder from "./NodeFolder.ts"
import { type NodeRecord, Stored } from "./NodeRecord.ts"
import * as Origins from "./Origins.ts"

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
  const histories = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Origins.Stored)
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

  const peersOf = (node: NodeId) =>
    Effect.map(Effect.forEach(Array.difference(nodes, [node]), recordOf), (all) =>
      all.filter((each) => each !== undefined)
    )

  /** Reads a node's folder, and the server's record of it. */
  const find = Effect.fnUntraced(function* (node: NodeId) {
    // A running node writes its folder first. So in this order, its folder never looks older than the server's record.
    const recorded = yield* recordOf(node)
    const { hasLogs, ...found } = yield* NodeFolder.read(yield* DataFolder.pathOf(directory, node))
    const record = found.record ?? (yield* EarlierReleases.recordOfFolder(cluster, node, found.path, hasLogs))
    const isBrought = found.raft?.hasCommands === true && record?.cluster !== id
    const digest = isBrought ? yield* digestOf(found.path, found.raft!.logs) : undefined
    return { node, recorded, folder: { ...found, record, digest }, cluster: { id, size: nodes.length } }
  })
  type Found = Effect.Success<ReturnType<typeof find>>

  /** For each node that has started, its name and the id of its last lease in this history. */
  const processesOf = Effect.fnUntraced(function* (history: Origins.Origins | undefined) {
    const all = yield* Effect.forEach(nodes, recordOf)
    return nodes.flatMap((node, at) => {
      const owner = history?.members[node]?.owner ?? all[at]?.starts.at(-1)?.id
      return owner === undefined ? [] : [[node, owner] as const]
    })
  })

  const decide = Effect.fnUntraced(function* (found: Found, owner: string | undefined) {
    const { folder, node } = found
    const stored = Option.getOrUndefined(yield* histories.read(historyKey))
    const history: Origins.Origins | undefined = stored?.value ?? (yield* EarlierReleases.historyOnServer(cluster))
    const peers = folder.raft !== undefined || folder.isMarked ? yield* peersOf(node) : []
    const facts: Facts = { ...found, history, owner, peers, isPeerUp: false, isAnyRunning: false }
    // Asking a paused process takes seconds, so a node asks only if the answer matters.
    const alone = Admission.admit(facts)
    const asked = alone._tag === "Wait" ? Array.difference(nodes, [node]) : []
    const isPeerUp = (yield* Effect.forEach(asked, isUpWithData, { concurrency: "unbounded" })).includes(true)
    const displaced = alone._tag === "Start" && alone.displaces ? yield* processesOf(history) : []
    const isAnyRunning = Option.isSome(yield* Effect.findFirst(displaced, (last) => Lease.isRunning(cluster, ...last)))
    const admitted = Admission.admit({ ...facts, isAnyRunning, isPeerUp })
    return { ...admitted, displaced, facts, revision: stored?.revision ?? 0 }
  })

  /** Decides on a node's start, and changes nothing. */
  const admit = (node: NodeId) => Effect.flatMap(find(node), (found) => decide(found, undefined))

  /** Admits a node, and adds its folder to the cluster's history. Fails unless the node may start. */
  const claim = Effect.fnUntraced(function* (node: NodeId, owner?: string) {
    const found = yield* find(node)
    const attempt = Effect.gen(function* () {
      const admitted = yield* decide(found, owner)
      if (admitted._tag !== "Start") {
        return yield* cannotRun(admitted.text)
      }
      // A node of the displaced history may only be paused.
      yield* Effect.forEach(admitted.displaced, (last) => Lease.revoke(cluster, ...last))
      return yield* Effect.as(histories.update(historyKey, admitted.history, admitted.revision), admitted)
    })
    // Each conflict means that another node has joined.
    return yield* Effect.retry(attempt, { while: ({ _tag }) => _tag === "Conflict", times: 100 + nodes.length })
  })

  /**
   * Records a start, and then the node's progress until the scope closes. Returns the effect that reports at once.
   * `isLocked` says whether this process holds the lock of the node's folder.
   */
  const begin = Effect.fnUntraced(function* ({ isHeld, node, owner }: Lease.Lease, isLocked: boolean = false) {
    const { counts, facts, history, isEmptied, isKnown, starts, warning } = yield* claim(node, owner)
    const { journals, path, raft } = facts.folder
    yield* warning === undefined ? Effect.void : Effect.logWarning(warning)
    // The cluster knows whether its own clients have written, which the items of a replica do not always show.
    if (journals?.hasWrites && (journals.kind !== "replica" || !isKnown)) {
      yield* ClusterUse.recordFolder(cluster, path)
    }
    yield* facts.folder.isMarked ? NodeFolder.dropLostJournals(path) : Effect.void
    const start = { id: owner, progress: 0 }
    const fixed = { cluster: id, servers, node, counts, origins: history.origins, place: EarlierReleases.placeOf(path) }
    if (isEmptied) {
      yield* Effect.gen(function* () {
        yield* isLocked ? Effect.void : lock(path)
        yield* Effect.forEach(raft!.logs, (log) => fileSystem.remove(`${path}/${log}`))
        // This also syncs the removals, and keeps the old record from describing the new logs.
        yield* NodeFolder.write(path, { ...fixed, ...journals!, starts: [...starts, start] })
      }).pipe(Effect.scoped, Effect.mapError(CannotRun.because))
    }

    const learn = Effect.gen(function* () {
      const now = Option.getOrUndefined(yield* histories.read(historyKey))
      return History.learn(fixed, now?.value, yield* peersOf(node))
    }).pipe(Effect.provideService(Nats, yield* Nats))

    const report = Effect.gen(function* () {
      const entry = Option.getOrUndefined(yield* records.read(`node/${node}`))
      const folder = yield* NodeFolder.read(path)
      if (folder.journals === undefined || !isHeld()) {
        return
      }
      const { progress, ...content } = folder.journals
      // Progress never falls, even if an older folder is put in the place of the running node's.
      start.progress = Math.max(start.progress, progress)
      const learnt = content.kind === "raft" ? yield* learn : {}
      const record: NodeRecord = { ...fixed, ...content, ...learnt, starts: [...starts, { ...start }] }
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

/** A digest of the names and the bytes of a folder's logs. */
const digestOf = Effect.fnUntraced(function* (path: string, logs: ReadonlyArray<string>) {
  const [fileSystem, hash] = [yield* FileSystem.FileSystem, createHash("sha256")]
  for (const log of logs.toSorted()) {
    hash.update(`${log}\n`)
    yield* Stream.runForEach(fileSystem.stream(`${path}/${log}`), (bytes) => Effect.sync(() => hash.update(bytes)))
  }
  return hash.digest("hex")
}, Effect.mapError(CannotRun.because))

const historyKey = "origins"

/** The time between two reports. The journals' own count of their progress may be another second behind. */
const reportInterval = "4 seconds"
