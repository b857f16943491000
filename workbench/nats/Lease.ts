/**
 * Assigns the nodes of a cluster to processes. At any time, at most one process acts as a node, so no request is
 * handled twice when a node moves.
 *
 * After Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache Consistency" (SOSP
 * 1989). A process takes a node's name in three steps:
 *
 * 1. It writes its id to the key of the node in two buckets: `leases`, from which the server removes keys that are not
 *    renewed, and `record`, which keeps the id of the last owner.
 * 2. It waits for its predecessor, which answers a request on the lease's subject and renews its own lease. The
 *    renewal fails, and the predecessor exits. The server reports when no process subscribes to that subject. A
 *    predecessor that is paused or cut off cannot end, but stops acting as the node before its lease expires.
 * 3. It subscribes to the subject of the lease, and then renews its own lease for the first time.
 *
 * A lease also expires while JetStream elects a leader. So a name is only free if its holder does not answer either.
 *
 * Messages that a process sent before it lost its lease may still arrive later, as after a crash.
 */
import { Effect, Option } from "effect"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import * as FreeName from "./lease/FreeName.ts"
import { guardAnswers } from "./lease/guardAnswers.ts"
import * as Holder from "./lease/Holder.ts"
import * as Renewal from "./lease/Renewal.ts"
import * as Rollbacks from "./lease/Rollbacks.ts"
import { type Claimant, makeClaimant } from "./lease/Terms.ts"
import { type ClusterName, openLeases } from "./NatsCluster.ts"

export type { Names } from "./lease/FreeName.ts"
export { isAnswering } from "./lease/Holder.ts"
export { LeaseTime } from "./lease/Terms.ts"

/** The name of a node, which belongs to this process until the scope closes. */
export interface Lease extends Effect.Success<ReturnType<typeof take>> {}

/**
 * Takes the first free name of a cluster that `suiting` allows, and waits while there is none. The name `wanted` is
 * taken over from its current holder. Completes when no other process acts as the node.
 *
 * A server that was away may have returned with an older state. So the lease is only renewed after a reconnection if
 * the stores still have the entries that `observer` has seen.
 */
export const take = Effect.fn("Lease.take")(function* (
  cluster: ClusterName,
  names: ReadonlyArray<NodeId>,
  wanted: NodeId | undefined,
  suiting: FreeName.Names = {}
) {
  const claimant = yield* makeClaimant(cluster)
  const { leases, owner, owners } = claimant
  const rollbacks = yield* Rollbacks.make

  const node = yield* wanted === undefined
    ? FreeName.take(claimant, names, suiting)
    : Effect.as(leases.write(wanted, owner), wanted)
  yield* Effect.addFinalizer(() => Effect.ignore(Effect.timeout(release(claimant, node), "1 second")))
  yield* owners.write(node, owner)
  /** Whether the previous process has ended. If it is paused or cut off, it may still have its folder and its port. */
  const isPredecessorGone = yield* Holder.predecessorEnded(cluster, node)
  const { isHeld, lost } = yield* Renewal.start(claimant, node, rollbacks.check)
  const rolledBack = yield* rollbacks.watch(node)
  return {
    node,
    /** The random id of this process's claim. */
    owner,
    isHeld,
    isPredecessorGone,
    observer: rollbacks.observer,
    // These serve the clients that reach this process without the server.
    ...(yield* guardAnswers(node, isHeld)),
    /** Fails when this process must end. */
    lost: Effect.raceFirst(lost, rolledBack)
  }
})

/** Whether a process has the name of a node, or had it a few seconds ago. */
export const isTaken = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const leases = yield* openLeases(cluster)
  return Option.isSome(leases) && Option.isSome(yield* leases.value.read(node))
})

/** The `owner` of the last lease of a node, which may have ended. */
export const lastOwner = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const { owners } = yield* makeClaimant(cluster)
  return Option.getOrUndefined(yield* owners.read(node))?.value
})

/** Whether the process with this `owner` runs as a node. If that process is silent, this waits until its lease ends. */
export const isRunning = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId, owner: string) {
  while ((yield* lastOwner(cluster, node)) === owner) {
    if (yield* Holder.isAnswering(cluster, node)) {
      return true
    }
    if (!(yield* isTaken(cluster, node))) {
      break
    }
    yield* Effect.sleep("250 millis")
  }
  return false
})

/** Keeps the process with this `owner` from renewing its expired lease, so the process ends if it resumes. */
export const revoke = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId, owner: string) {
  const { owners } = yield* makeClaimant(cluster)
  const last = yield* owners.read(node)
  if (Option.isSome(last) && last.value.value === owner) {
    yield* owners.update(node, "revoked", last.value.revision)
  }
})

const release = Effect.fnUntraced(function* ({ leases, owner }: Claimant, node: NodeId) {
  const current = yield* leases.read(node)
  if (Option.isSome(current) && current.value.value === owner) {
    yield* leases.remove(node, current.value.revision)
  }
})
