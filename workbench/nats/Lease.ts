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
import { Clock, Context, Duration, Effect, Fiber, Option, Queue, Schedule, Schema } from "effect"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable, Timeout } from "../../src/protocol/RpcError.ts"
import type { CannotRun } from "../plan/CannotRun.ts"
import * as Bucket from "./Bucket.ts"
import { bucket, type ClusterName, openLeases, subject } from "./NatsCluster.ts"
import { Nats, retryWhileAway } from "./Nats.ts"
import { lastingOutage, type NatsError } from "./NatsError.ts"
import * as Rollbacks from "./Rollbacks.ts"

/** How long a process keeps a node's name without renewing its lease. It renews it three times as often. */
export const LeaseTime = Context.Reference<Duration.Duration>("glomers/nats/Lease/LeaseTime", {
  defaultValue: () => Duration.seconds(6)
})

/** This process must not act as the node any longer: another process has its name, or a store has lost data. */
class LeaseLost extends Schema.TaggedError<LeaseLost>()("LeaseLost", { text: Schema.String }) {
  override readonly message = this.text
}

/** The name of a node, which belongs to this process until the scope closes. */
export interface Lease extends Effect.Success<ReturnType<typeof take>> {}

/** The names that suit a process which has not asked for one. */
export interface Names {
  /** The names whose data this machine has. They come first among the free names. */
  readonly preferred?: ReadonlyArray<NodeId>
  /** Why this process must not take a name, such as the lack of its data. */
  readonly refusalOf?: (node: NodeId) => Effect.Effect<string | undefined, NatsError | CannotRun, Nats>
}

/**
 * Takes the first free name of a cluster, and waits while there is none. The name `wanted` is taken over from its
 * current holder. Completes when no other process acts as the node. While a `preferred` name has no running holder,
 * this waits for its lease to expire, and takes no other name. A name that is refused does not count.
 *
 * A server that was away may have returned with an older state. So the lease is only renewed after a reconnection if
 * the stores still have the entries that `observer` has seen.
 */
export const take = Effect.fn("Lease.take")(function* (
  cluster: ClusterName,
  names: ReadonlyArray<NodeId>,
  wanted: NodeId | undefined,
  { preferred = [], refusalOf = () => Effect.undefined }: Names = {}
) {
  const { isConnected, reconnections, request, subscribe } = yield* Nats
  const clock = yield* Clock.Clock
  const leaseMillis = Duration.toMillis(yield* LeaseTime)
  const leases = yield* Bucket.open(bucket(cluster, "leases"), Schema.String, { timeToLive: yield* LeaseTime })
  const owners = yield* Bucket.open(bucket(cluster, "record"), Schema.String)
  // Not from the seeded `Random`: the id must differ between processes.
  const owner = globalThis.crypto.randomUUID()
  const rollbacks = yield* Rollbacks.make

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
  const free = Effect.gen(function* () {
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
  const node = yield* wanted === undefined ? free : Effect.as(leases.write(wanted, owner), wanted)
  const release = Effect.gen(function* () {
    const current = yield* leases.read(node)
    if (Option.isSome(current) && current.value.value === owner) {
      yield* leases.remove(node, current.value.revision)
    }
  })
  yield* Effect.addFinalizer(() => Effect.ignore(Effect.timeout(release, "1 second")))
  yield* owners.write(node, owner)
  /** Whether the previous process has ended. If it is paused or cut off, it may still have its folder and its port. */
  const isPredecessorGone = yield* predecessorEnded(subject(cluster, "lease", node), leaseMillis)
  const questions = yield* subscribe(subject(cluster, "lease", node))
  const wasAsked = yield* Queue.dropping<void>(1)
  // A fiber of its own answers, because a renewal may be waiting for JetStream.
  yield* Queue.take(questions).pipe(
    Effect.flatMap((question) => Effect.ignore(Effect.try(() => question.respond()))),
    Effect.andThen(Queue.offer(wasAsked, undefined)),
    Effect.forever,
    Effect.forkScoped
  )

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

  const renew = Effect.gen(function* () {
    const started = now()
    const current = yield* leases.read(node)
    // An expired lease may be renewed if no other process has had the name since.
    const last = Option.isSome(current) ? current : yield* owners.read(node)
    if (Option.isSome(last) && last.value.value !== owner) {
      return yield* new LeaseLost({ text: `another process is ${node} of ${cluster} now` })
    }
    yield* leases.update(node, owner, Option.match(current, { onNone: () => 0, onSome: ({ revision }) => revision }))
    yield* started.reconnections === renewed.reconnections ? Effect.void : rollbacks.check
    renewed = started
  })

  yield* Effect.retry(renew, { while: (error) => error._tag === "Conflict" })
  /**
   * Whether this process may act as the node. False while that is uncertain: after a pause, and after each reconnection
   * until the lease is renewed. Ends before the successor begins, though clocks may differ in speed.
   */
  const isHeld = () => age() < 0.9 * leaseMillis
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
  const renewing = yield* Effect.timeoutOption(Queue.take(wasAsked), "100 millis").pipe(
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
  // This is no part of a renewal, so the node keeps its lease while only a store's server is down.
  yield* Effect.ignore(rollbacks.check).pipe(Effect.delay(leaseMillis / 3), Effect.forever, Effect.forkScoped)
  const rolledBack = Effect.flatMap(
    rollbacks.noticed,
    (store) =>
      new LeaseLost({
        text:
          `the server has lost data that ${node} has read or written (${store}): it has an older state, ` +
          `from a backup or after a power failure. Start ${node} again to continue from there`
      })
  )
  /** Fails when this process must end. */
  const lost: Effect.Effect<never, LeaseLost> = Effect.raceFirst(Fiber.join(renewing), rolledBack)
  /**
   * Answers a client that reaches this process without the server. A successor does not wait for a process that the
   * server has lost, so the answer counts only if the server still knows this process afterwards.
   */
  const answering = Effect.fnUntraced(function* <A>(call: Effect.Effect<A, RpcError>): Effect.fn.Return<A, RpcError> {
    if (!isHeld() || !isConnected()) {
      return yield* new TemporarilyUnavailable({
        text: `the NATS server is away or slow, so ${node} takes no requests`
      })
    }
    const answer = yield* Effect.exit(call)
    const roundTrip = request((connection) => connection.flush())
    const isKnown = yield* Effect.isSuccess(Effect.timeout(roundTrip, leaseMillis))
    return yield* isKnown && isHeld()
      ? answer
      : new Timeout({ text: `the NATS server is away or slow, so ${node} cannot confirm its answer` })
  })
  return { node, answering, isHeld, isPredecessorGone, observer: rollbacks.observer, lost }
})

/** Whether a running process has the name of a node, even if its lease has expired. This does not need JetStream. */
export const isAnswering = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const { isConnected, request } = yield* Nats
  const timeout = Duration.toMillis(yield* LeaseTime) / 3
  return yield* request((connection) => connection.request(subject(cluster, "lease", node), "", { timeout })).pipe(
    Effect.as(true),
    Effect.catchIf(
      (error) => error._tag !== "Refused" && isConnected(),
      () => Effect.succeed(false)
    )
  )
})

/** Whether a process has the name of a node, or had it a few seconds ago. */
export const isTaken = Effect.fnUntraced(function* (cluster: ClusterName, node: NodeId) {
  const leases = yield* openLeases(cluster)
  return Option.isSome(leases) && Option.isSome(yield* leases.value.read(node))
})

/**
 * Asks the predecessor to end, until the server reports that it has, or its lease has certainly expired. Returns
 * whether it has ended.
 */
const predecessorEnded = Effect.fnUntraced(function* (address: string, leaseMillis: number) {
  const { isConnected, request } = yield* Nats
  const hasEnded = request((connection) => connection.request(address, "", { timeout: 50 })).pipe(
    Effect.as(false),
    Effect.catchIf(
      (error) => error._tag !== "Refused",
      // The server reports at once that nothing subscribes to the subject.
      ({ _tag }) => Effect.succeed(_tag === "Disconnected" && isConnected())
    )
  )
  const ended = Effect.repeat(hasEnded, { until: (has) => has, schedule: Schedule.spaced("10 millis") })
  return Option.isSome(yield* Effect.timeoutOption(ended, leaseMillis))
})
