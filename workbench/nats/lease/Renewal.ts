/** Renews a lease, and knows how long this process may still act as the node. */
import { Clock, Effect, Fiber, Option } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { Nats } from "../Nats.ts"
import { lastingOutage, type NatsError } from "../NatsError.ts"
import * as Holder from "./Holder.ts"
import { type Claimant, LeaseLost } from "./Terms.ts"

export interface Renewal {
  /**
   * Whether this process may act as the node. False while that is uncertain: after a pause, and after each reconnection
   * until the lease is renewed. Ends before the successor begins, though clocks may differ in speed.
   */
  readonly isHeld: () => boolean
  /** Fails when another process has the name. */
  readonly lost: Effect.Effect<never, LeaseLost>
}

/**
 * Renews a lease once, and then until the scope closes: whenever a third of its time has passed, and whenever another
 * process asks for its holder. After a reconnection, a renewal counts only if `afterReconnection` succeeds too.
 */
export const start = Effect.fnUntraced(function* (
  { cluster, leaseMillis, leases, owner, owners }: Claimant,
  node: NodeId,
  afterReconnection: Effect.Effect<void, NatsError>
) {
  const { reconnections } = yield* Nats
  const clock = yield* Clock.Clock
  const question = yield* Holder.answerQuestions(cluster, node)

  // A paused process cannot notice that time passes, and the monotonic clock stops while the machine sleeps.
  const now = () => ({
    monotonicMillis: Number(clock.monotonicTimeNanosUnsafe()) / 1e6,
    wallMillis: clock.currentTimeMillisUnsafe(),
    reconnections: reconnections()
  })
  let renewed = now()
  const age = (): number => {
    const { monotonicMillis, reconnections, wallMillis } = now()
    // Another process may have taken the name while this process had no connection.
    return reconnections === renewed.reconnections
      ? Math.max(monotonicMillis - renewed.monotonicMillis, wallMillis - renewed.wallMillis)
      : Infinity
  }
  const isHeld = () => age() < 0.9 * leaseMillis

  const renew = Effect.gen(function* () {
    const started = now()
    const current = yield* leases.read(node)
    // An expired lease may be renewed if no other process has had the name since.
    const last = Option.isSome(current) ? current : yield* owners.read(node)
    if (Option.isSome(last) && last.value.value !== owner) {
      return yield* new LeaseLost({ text: `another process is ${node} of ${cluster} now` })
    }
    yield* leases.update(node, owner, Option.match(current, { onNone: () => 0, onSome: ({ revision }) => revision }))
    yield* started.reconnections === renewed.reconnections ? Effect.void : afterReconnection
    renewed = started
  })

  let hasStopped = false
  const report = (reason: string) =>
    Effect.suspend(() => {
      if (hasStopped !== isHeld()) {
        return Effect.void
      }
      hasStopped = !hasStopped
      return hasStopped
        ? Effect.logWarning(`${node} handles no messages until it can renew its lease: ${reason}`)
        : Effect.logInfo(`${node} handles messages again`)
    })

  yield* Effect.retry(renew, { while: (error) => error._tag === "Conflict" })
  const renewing = yield* Effect.timeoutOption(question, "100 millis").pipe(
    Effect.flatMap((asked) => (Option.isSome(asked) || age() > leaseMillis / 3 ? renew : Effect.void)),
    Effect.andThen(report("the server is slow")),
    // The next renewal detects a conflict, and tries again after any other error.
    Effect.catchIf(
      (error) => error._tag !== "LeaseLost",
      ({ _tag, text }) =>
        report(_tag === "NoAnswer" && !text.includes(lastingOutage) ? `${text}; ${lastingOutage}` : text)
    ),
    Effect.forever,
    Effect.forkScoped
  )
  return { isHeld, lost: Fiber.join(renewing) } satisfies Renewal
})
