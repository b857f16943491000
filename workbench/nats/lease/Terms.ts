/** What all parts of a lease share: how long it lasts, where it is stored, and how it ends. */
import { Context, Duration, Effect, Schema } from "effect"
import * as Bucket from "../Bucket.ts"
import { bucket, type ClusterName } from "../NatsCluster.ts"

/** How long a process keeps a node's name without renewing its lease. It renews it three times as often. */
export const LeaseTime = Context.Reference<Duration.Duration>("glomers/nats/Lease/LeaseTime", {
  defaultValue: () => Duration.seconds(6)
})

/** This process must not act as the node any longer: another process has its name, or a store has lost data. */
export class LeaseLost extends Schema.TaggedError<LeaseLost>()("LeaseLost", { text: Schema.String }) {
  override readonly message = this.text
}

/** A process that wants the name of a node, and the buckets in which it claims that name. */
export interface Claimant extends Effect.Success<ReturnType<typeof makeClaimant>> {}

export const makeClaimant = Effect.fnUntraced(function* (cluster: ClusterName) {
  const timeToLive = yield* LeaseTime
  return {
    cluster,
    // Not from the seeded `Random`: the id must differ between processes.
    owner: globalThis.crypto.randomUUID(),
    leaseMillis: Duration.toMillis(timeToLive),
    leases: yield* Bucket.open(bucket(cluster, "leases"), Schema.String, { timeToLive }),
    owners: yield* Bucket.open(bucket(cluster, "record"), Schema.String)
  }
})
