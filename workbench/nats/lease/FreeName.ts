/** Chooses a name for a process that has not asked for one. */
import { Effect, Option } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { CannotRun } from "../../plan/CannotRun.ts"
import { type Nats, retryWhileAway } from "../Nats.ts"
import type { NatsError } from "../NatsError.ts"
import { isAnswering } from "./Holder.ts"
import type { Claimant } from "./Terms.ts"

/** The names that suit a process which has not asked for one. */
export interface Names {
  /** The names whose data this machine has. They come first among the free names. */
  readonly preferred?: ReadonlyArray<NodeId>
  /** Why this process must not take a name, such as the lack of its data. */
  readonly refusalOf?: (node: NodeId) => Effect.Effect<string | undefined, NatsError | CannotRun, Nats>
}

/**
 * Writes the lease of the first free name, and waits while there is none. While a `preferred` name has no running
 * holder, this waits for its lease to expire, and takes no other name. A name that is refused does not count.
 */
export const take = Effect.fnUntraced(function* (
  { cluster, leaseMillis, leases, owner }: Claimant,
  names: ReadonlyArray<NodeId>,
  { preferred = [], refusalOf = () => Effect.undefined }: Names
) {
  const logOnce = yield* Effect.cached(
    Effect.logInfo(`All nodes of ${cluster} are up: waiting to take the place of one that ends`)
  )
  const skipped = new Set<NodeId>()

  /** Whether this process may take a name that has no running holder. If it may not, the reason is logged once. */
  const suits = Effect.fnUntraced(function* (node: NodeId) {
    const refusal = yield* refusalOf(node)
    if (refusal !== undefined && !skipped.has(node)) {
      skipped.add(node)
      yield* Effect.logWarning(`This process does not become ${node}: ${refusal}`)
    }
    return refusal === undefined
  })

  /** Takes a name whose holder stays silent. After an outage, a holder may need a moment longer to reconnect. */
  const claim = Effect.fnUntraced(function* (node: NodeId, hasWaited: boolean) {
    const answers = isAnswering(cluster, node)
    if (Option.isSome(yield* leases.read(node)) || (yield* answers) || !(yield* suits(node))) {
      return false
    }
    if (hasWaited && (yield* Effect.delay(answers, leaseMillis / 3))) {
      return false
    }
    return yield* Effect.catchTag(Effect.as(leases.update(node, owner, 0), true), "Conflict", () =>
      Effect.succeed(false)
    )
  })

  for (let hasWaited = false; ; hasWaited = true) {
    const silent = yield* retryWhileAway(
      Effect.filter(preferred, (node) =>
        Effect.flatMap(isAnswering(cluster, node), (answers) => (answers ? Effect.succeed(false) : suits(node)))
      )
    )
    const candidates = silent.length > 0 ? silent : names
    const found = yield* retryWhileAway(Effect.findFirst(candidates, (node) => claim(node, hasWaited)))
    if (Option.isSome(found)) {
      return found.value
    }
    yield* Effect.andThen(silent.length + skipped.size > 0 ? Effect.void : logOnce, Effect.sleep(leaseMillis / 6))
  }
})
