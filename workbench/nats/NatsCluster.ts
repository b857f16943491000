/**
 * A cluster on a NATS server: its subjects and buckets, and the record that all its nodes must agree on. `Lease.ts`
 * decides which process is which node.
 */
import { Array, Effect, Option, Schedule, Schema } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { versioned } from "../data/versioned.ts"
import * as Bucket from "./Bucket.ts"
import { Nats } from "./Nats.ts"
import type { NatsError } from "./NatsError.ts"

/** Letters, digits, `-` and `_`, which subjects and buckets allow in their names. */
export const ClusterName = Schema.String.check(
  Schema.isPattern(/^[\w-]{1,64}$/, { expected: "a name of letters, digits, - and _" })
).pipe(Schema.brand("ClusterName"))
export type ClusterName = typeof ClusterName.Type

// Subjects and buckets

/**
 * The subject of a node, a client or a service of a cluster. Without an address, it matches the subjects of all.
 *
 * - `to`: the messages to the address, as JSON in Maelstrom's protocol, with `src` and `dest`.
 * - `lost`: the messages to the address that a test drops. Only observers subscribe to it.
 * - `links`, `process`: a test controls the node's links or its process.
 * - `lease`: a process asks whether another process still runs as the node.
 */
export const subject = (cluster: ClusterName, kind: Kind, address?: NodeId): string =>
  `glomers.${cluster}.${kind}.${address === undefined ? "*" : token(address)}`

type Kind = "to" | "lost" | "links" | "process" | "lease"

/** The name of a bucket of a cluster. `what` must not contain `_`, because the cluster's name may. */
export const bucket = (cluster: ClusterName, what: string): string => `glomers_${cluster}_${what}`

const isBucketOf = (cluster: ClusterName, name: string): boolean =>
  name.startsWith(bucket(cluster, "")) && !name.slice(bucket(cluster, "").length).includes("_")

/** A name as a token of a subject. Most names are valid tokens already, and skip the slower encoding. */
const token = (id: NodeId): string =>
  /^[\w-]+$/.test(id) ? id : encodeURIComponent(id).replaceAll(/[.*]/g, (sign) => (sign === "." ? "%2E" : "%2A"))

// The record of a cluster

/** The settings that all nodes of a cluster share. */
export const ClusterRecord = Schema.Struct({
  /** The challenge and its strategy, or the program that solves it. */
  challenge: Schema.String,
  strategy: Schema.String,
  nodes: Schema.NonEmptyArray(NodeId),
  /** The build of the nodes: their messages may change with each build. */
  build: Schema.String,
  /** The number of NATS servers that store this record and the key-value stores: 1, unless NATS is clustered. */
  replicas: Schema.Int
})
export type ClusterRecord = typeof ClusterRecord.Type

/** The `challenge` of a program that solves none. */
export const noChallenge = ""

/** The `build` of any program behind `glomers bridge`. It defines its own messages, so its builds may be mixed. */
export const bridgedBuild = "of its own"

/** Names the program of a cluster or a node, as in `5b sharded` or `main.ts`. */
export const programOf = ({ challenge, strategy }: Pick<Candidate, "challenge" | "strategy">): string =>
  challenge === noChallenge ? strategy : `${challenge} ${strategy}`

/** A node that wants to join a cluster. `size` is the number of nodes, which is needed to create the cluster. */
export interface Candidate {
  readonly challenge: string
  readonly strategy: string
  readonly build: string
  readonly size?: number | undefined
  readonly replicas?: number | undefined
}

/** The cluster does not exist, or does not match the node. */
export class OtherCluster extends Schema.TaggedError<OtherCluster>()("OtherCluster", { text: Schema.String }) {
  override readonly message = this.text
}

const StoredRecord = versioned({ name: "cluster", version: 1, since: "0.2.0" }, ClusterRecord)

const openRecord = (cluster: ClusterName) => Bucket.open(bucket(cluster, "record"), StoredRecord)

const recordKey = "cluster"

/** Reads the record of a cluster. Fails with `OtherCluster` if there is none. */
export const read = Effect.fn("Cluster.read")(function* (cluster: ClusterName) {
  // Opening a bucket would create it, and only the first node knows the number of its replicas.
  const exists = (yield* Bucket.names).includes(bucket(cluster, "record"))
  const record = exists ? yield* (yield* openRecord(cluster)).read(recordKey) : Option.none()
  return Option.isSome(record)
    ? record.value.value
    : yield* new OtherCluster({ text: `there is no cluster ${cluster}` })
})

/**
 * Returns the record of the cluster that a node joins. The first node that knows the size creates it. Once all nodes
 * have ended, the cluster may continue with another build. Fails with `OtherCluster` if the node does not match.
 */
export const join = Effect.fn("Cluster.join")(
  function* (cluster: ClusterName, candidate: Candidate) {
    const { replicas = 1, size, ...program } = candidate
    const exists = (yield* Bucket.names).includes(bucket(cluster, "record"))
    const unknownSize = new OtherCluster({
      text: `there is no cluster ${cluster} yet: say how many nodes it is to have`
    })
    // A node that is refused must neither create the bucket nor add replicas to it.
    if (!exists && size === undefined) {
      return yield* unknownSize
    }
    const records = yield* Effect.provideService(openRecord(cluster), Bucket.Replicas, exists ? 1 : replicas)
    const found = yield* records.read(recordKey)
    if (Option.isNone(found)) {
      if (size === undefined) {
        return yield* unknownSize
      }
      const record: ClusterRecord = { ...program, nodes: Array.makeBy(size, (i) => NodeId.make(`n${i}`)), replicas }
      return yield* Effect.as(records.update(recordKey, record, 0), record)
    }
    const { revision, value: record } = found.value
    const problem = difference(candidate, record)
    if (problem !== undefined) {
      const removal = `glomers cluster remove ${cluster} deletes it with its stores and its default folder`
      const text = [`the cluster ${cluster} ${problem}`, ...howToKeepData(candidate, record), removal].join("; ")
      return yield* new OtherCluster({ text })
    }
    const { build } = candidate
    if (record.build !== build) {
      const up = yield* nodesUp(cluster)
      // A new release continues with the data of the old release. While nodes are up, this only checks the revision:
      // they may have started with this build since the record was read.
      yield* records.update(recordKey, up.length > 0 ? record : { ...record, build }, revision)
      if (up.length > 0) {
        return yield* new OtherCluster({
          text:
            `${up.join(", ")} of ${cluster} ${up.length > 1 ? "run" : "runs"} the build ${record.build}, and this node ` +
            `is ${build}: end all nodes, then start them with the new build`
        })
      }
    }
    return { ...record, build }
  },
  // Another node has written the record at the same time. Its write may still be in flight.
  Effect.retry({ while: ({ _tag }) => _tag === "Conflict", times: 100, schedule: Schedule.spaced("20 millis") })
)

/**
 * Fails with `OtherCluster` if the server would break the stores of a cluster with several replicas. Before 2.9.21,
 * two compare-and-sets of a replicated key can both succeed (nats-server issue 4320).
 */
export const checkReplicas = Effect.fnUntraced(function* (replicas: number) {
  const { connection } = yield* Nats
  const version = connection.info?.version ?? ""
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number)
  if (replicas > 1 && major * 1e6 + minor * 1e3 + patch < 2_009_021) {
    return yield* new OtherCluster({
      text:
        `nats-server ${version} breaks compare-and-set on stores with replicas: upgrade all servers to 2.9.21 or later, ` +
        `or leave out --replicas`
    })
  }
})

/** The nodes that are up, or were a few seconds ago: a node that was killed keeps its name until its lease expires. */
const nodesUp = Effect.fnUntraced(function* (cluster: ClusterName) {
  const leases = yield* openLeases(cluster)
  return Option.isSome(leases) ? (yield* leases.value.keys).toSorted() : []
})

/** The bucket of a cluster's leases, if a node has created it. */
export const openLeases = Effect.fnUntraced(function* (cluster: ClusterName) {
  const leases = bucket(cluster, "leases")
  // Opening a bucket would create it, and only nodes know for how long it keeps a lease.
  const exists = (yield* Bucket.names).includes(leases)
  return exists ? Option.some(yield* Bucket.open(leases, Schema.String)) : Option.none()
})

/** When a cluster was created. A later cluster of the same name has a different time. */
export const createdAt = (cluster: ClusterName) => Bucket.createdAt(bucket(cluster, "record"))

/**
 * The id of an existing cluster, which the first call draws. A later cluster of the same name has another id. Unlike
 * {@link createdAt}, the id is also the same after a restore from a backup.
 */
export const idOf = Effect.fn("Cluster.idOf")(function* (
  cluster: ClusterName
): Effect.fn.Return<string, NatsError, Nats> {
  const ids = yield* openIds(cluster)
  for (;;) {
    const found = yield* ids.read(idKey)
    if (Option.isSome(found)) {
      return found.value.value
    }
    // Not from the seeded `Random`: the id must differ between clusters.
    const drawn = ids.update(idKey, globalThis.crypto.randomUUID().slice(0, 8), 0)
    yield* Effect.catchTag(drawn, "Conflict", () => Effect.sleep("20 millis"))
  }
})

/** An id becomes part of a path, so the server must not be able to put anything else there. */
const openIds = (cluster: ClusterName) =>
  Bucket.open(bucket(cluster, "record"), Schema.String.check(Schema.isPattern(/^[\da-f]{8}$/)))

const idKey = "id"

/** The buckets of a cluster's key-value stores and timestamps that exist. */
export const storesOf = (cluster: ClusterName): Effect.Effect<ReadonlyArray<string>, NatsError, Nats> =>
  Effect.map(bucketsOf(cluster), Array.difference([bucket(cluster, "record"), bucket(cluster, "leases")]))

const bucketsOf = (cluster: ClusterName) =>
  Effect.map(Bucket.names, (names) => names.filter((name) => isBucketOf(cluster, name)))

/**
 * Removes a cluster's record and all its data from the server, and returns its id if it had one. Fails with
 * `OtherCluster` if it does not exist, or nodes are up. `check` gets that id, and may refuse before anything is
 * removed.
 */
export const remove = Effect.fn("Cluster.remove")(function* <E = never, R = never>(
  cluster: ClusterName,
  check: (id: string) => Effect.Effect<void, E, R> = () => Effect.void
) {
  const buckets = yield* bucketsOf(cluster)
  if (buckets.length === 0) {
    return yield* new OtherCluster({ text: `there is no cluster ${cluster}` })
  }
  const up = yield* nodesUp(cluster)
  if (up.length > 0) {
    return yield* new OtherCluster({
      text: `end the nodes of ${cluster} first: ${up.join(", ")} were there a few seconds ago`
    })
  }
  const id = buckets.includes(bucket(cluster, "record")) ? yield* (yield* openIds(cluster)).read(idKey) : Option.none()
  yield* Option.isSome(id) ? check(id.value.value) : Effect.void
  // The record goes last, so that an interrupted removal can be repeated. The other buckets make room for `removals`.
  const last = Array.intersection(buckets, [bucket(cluster, "record")])
  yield* Effect.forEach(Array.difference(buckets, last), Bucket.destroy, { discard: true })
  if (Option.isSome(id)) {
    const { replicas } = yield* Effect.orElseSucceed(read(cluster), () => ({ replicas: 1 }))
    // While a server is down, the others refuse that many replicas. A later removal adds the missing replicas.
    const replicated = Effect.provideService(openRemovals, Bucket.Replicas, replicas)
    const removals = yield* Effect.catch(replicated, () => openRemovals)
    yield* removals.write(`${cluster}-${id.value.value}`, true)
  }
  yield* Effect.forEach(last, Bucket.destroy, { discard: true })
  return Option.map(id, ({ value }) => value)
})

/** Whether the cluster with this name and id was removed. If it was not, and does not exist, the server has lost it. */
export const wasRemoved = Effect.fnUntraced(function* (
  cluster: ClusterName,
  id: string
): Effect.fn.Return<boolean, NatsError, Nats> {
  const exists = (yield* Bucket.names).includes(removalsBucket)
  return exists && Option.isSome(yield* (yield* openRemovals).read(`${cluster}-${id}`))
})

/** All clusters share this bucket. Its name cannot be that of a cluster's bucket. */
const removalsBucket = "glomers-removed"

const openRemovals = Bucket.open(removalsBucket, Schema.Boolean)

/** Describes the first difference between a node and the record of its cluster. */
const difference = (candidate: Candidate, record: ClusterRecord): string | undefined => {
  const { challenge, nodes, replicas, strategy } = record
  if (challenge !== candidate.challenge || strategy !== candidate.strategy) {
    return `runs ${programOf(record)}, and this node is ${programOf(candidate)}`
  }
  if (candidate.size !== undefined && candidate.size !== nodes.length) {
    return `has ${nodes.length} nodes, not ${candidate.size}`
  }
  return candidate.replicas === undefined || candidate.replicas === replicas
    ? undefined
    : `is on ${replicas} of the servers, not ${candidate.replicas}, because the node that created it had no --replicas ${candidate.replicas}`
}

/** A cluster identifies a bridged program by its file's name and its challenge, so a new version has to keep both. */
const howToKeepData = (candidate: Candidate, record: ClusterRecord): ReadonlyArray<string> => {
  if (candidate.build !== bridgedBuild || record.build !== bridgedBuild || programOf(candidate) === programOf(record)) {
    return []
  }
  const challenge = record.challenge === noChallenge ? "no challenge" : `the challenge ${record.challenge}`
  return [`to keep its data, name the program's file ${record.strategy}, in any folder, and give bridge ${challenge}`]
}
