/**
 * A cluster on a NATS server: its subjects and buckets, and the record that all its nodes must agree on. `Lease.ts`
 * decides which process is which node.
 */
import { Effect, Option, Schedule, Schema } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { versioned } from "../../src/services/StoredFormat.ts"
import * as Bucket from "./Bucket.ts"
import { Nats } from "./Nats.ts"

/** Letters, digits, `-` and `_`, which subjects and buckets allow in their names. */
export const ClusterName = Schema.String.check(
  Schema.isPattern(/^[\w-]{1,64}$/, { expected: "a name of letters, digits, - and _" })
).pipe(Schema.brand("ClusterName"))
export type ClusterName = typeof ClusterName.Type

// Subjects and buckets

/**
 * The subject of all messages to a node, a client or a service of a cluster. Each message is JSON in Maelstrom's
 * protocol, with its `src` and `dest`.
 */
export const subject = (cluster: ClusterName, dest: NodeId): string => `glomers.${cluster}.to.${token(dest)}`

/** Matches the subjects of all messages of a cluster. */
export const everything = (cluster: ClusterName): string => `glomers.${cluster}.to.*`

/** The subject of messages to a node that a test drops. Only observers subscribe to it. */
export const lost = (cluster: ClusterName, dest: NodeId): string => `glomers.${cluster}.lost.${token(dest)}`

/** Matches the subjects of all messages that a test drops. */
export const everythingLost = (cluster: ClusterName): string => `glomers.${cluster}.lost.*`

/**
 * The subject of a node on which a test controls its links or its process, or on which a process asks whether another
 * process still runs as this node.
 */
export const control = (cluster: ClusterName, what: "lease" | "links" | "process", node: NodeId): string =>
  `glomers.${cluster}.${what}.${token(node)}`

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
    const records = yield* Effect.provideService(openRecord(cluster), Bucket.Replicas, replicas)
    if (size !== undefined) {
      const [first, ...others] = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
      yield* records.update(recordKey, { ...program, nodes: [first!, ...others], replicas }, 0).pipe(
        // Another node creates the record. Its write may still be in flight.
        Effect.catchTag("Conflict", () =>
          Effect.repeat(records.read(recordKey), {
            until: Option.isSome,
            times: 100,
            schedule: Schedule.spaced("20 millis")
          })
        )
      )
    }
    const found = yield* records.read(recordKey)
    if (Option.isNone(found)) {
      return yield* new OtherCluster({ text: `there is no cluster ${cluster} yet: say how many nodes it is to have` })
    }
    const { revision, value: record } = found.value
    const problem = difference(candidate, record)
    if (problem !== undefined) {
      return yield* new OtherCluster({
        text: `the cluster ${cluster} ${problem}; glomers cluster remove ${cluster} deletes it with its stores`
      })
    }
    const { build } = candidate
    if (record.build !== build) {
      const up = yield* nodesUp(cluster)
      // Another node may have started with this build since the record was read.
      const now = up.length > 0 ? yield* records.read(recordKey) : found
      if (Option.isSome(now) && now.value.revision !== revision) {
        return yield* new Bucket.Conflict({ text: "the record has changed" })
      }
      if (up.length > 0) {
        return yield* new OtherCluster({
          text:
            `${up.join(", ")} of ${cluster} ${up.length > 1 ? "run" : "runs"} the build ${record.build}, and this node ` +
            `is ${build}: end all nodes, then start them with the new build`
        })
      }
      // A new release continues with the data of the old release.
      yield* records.update(recordKey, { ...record, build }, revision)
    }
    return { ...record, build }
  },
  // Another node has written the record at the same time.
  Effect.retry({ while: ({ _tag }) => _tag === "Conflict", times: 10 })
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
export const nodesUp = Effect.fnUntraced(function* (cluster: ClusterName) {
  const leases = bucket(cluster, "leases")
  // Opening a bucket would create it, and only nodes know for how long it keeps a lease.
  const exists = (yield* Bucket.names).includes(leases)
  return exists ? (yield* (yield* Bucket.open(leases, Schema.String)).keys).toSorted() : []
})

/** When a cluster was created. A later cluster of the same name has a different time. */
export const createdAt = (cluster: ClusterName) => Bucket.createdAt(bucket(cluster, "record"))

/** Removes a cluster's record and all its data. Fails with `OtherCluster` if it does not exist, or nodes are up. */
export const remove = Effect.fn("Cluster.remove")(function* (cluster: ClusterName) {
  const buckets = (yield* Bucket.names).filter((name) => isBucketOf(cluster, name))
  if (buckets.length === 0) {
    return yield* new OtherCluster({ text: `there is no cluster ${cluster}` })
  }
  const up = yield* nodesUp(cluster)
  if (up.length > 0) {
    return yield* new OtherCluster({
      text: `end the nodes of ${cluster} first: ${up.join(", ")} were there a few seconds ago`
    })
  }
  yield* Effect.forEach(buckets, Bucket.destroy, { discard: true })
})

/** Describes the first difference between a node and the record of its cluster. */
const difference = (candidate: Candidate, record: ClusterRecord): string | undefined => {
  const { challenge, nodes, replicas, strategy } = record
  if (challenge !== candidate.challenge || strategy !== candidate.strategy) {
    return `runs ${challenge} ${strategy}, and this node is ${candidate.challenge} ${candidate.strategy}`
  }
  if (candidate.size !== undefined && candidate.size !== nodes.length) {
    return `has ${nodes.length} nodes, not ${candidate.size}`
  }
  return candidate.replicas === undefined || candidate.replicas === replicas
    ? undefined
    : `is on ${replicas} of the servers, not ${candidate.replicas}`
}
