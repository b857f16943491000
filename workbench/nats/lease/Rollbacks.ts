/**
 * Notices that a store has gone back in time: its server has returned with an older state, from a backup or after a
 * power failure. A node that continued would build on values that no other node can read.
 *
 * A bucket loses its last entries first, so a process remembers only the newest entry that it has read or written. It
 * must not replace a lost entry by a later one. With one server, `Renewal.ts` prevents that by a check after each
 * reconnection. Among several servers, the bucket's server can restart while the connection lasts, so the remembered
 * entry is checked each time before it is replaced.
 */
import { Deferred, Duration, Effect, Schedule } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as Bucket from "../Bucket.ts"
import { Nats } from "../Nats.ts"
import { NoAnswer } from "../NatsError.ts"
import { LeaseLost, LeaseTime } from "./Terms.ts"

/** Watches the buckets that are opened with its `observer`. */
export const make = Effect.gen(function* () {
  const nats = yield* Nats
  // A check runs in the fiber of an operation, whose own timeout may be infinite.
  const timeout = yield* Policy.RpcTimeout
  const newest = new Map<string, Bucket.Entry>()
  const noticed = yield* Deferred.make<string>()
  const report = (name: string) =>
    Effect.andThen(Deferred.succeed(noticed, name), Effect.fail(new NoAnswer({ text: `${name} has lost data` })))

  const check = Effect.fnUntraced(
    function* (name: string) {
      const entry = newest.get(name)
      if (entry !== undefined && (yield* isLost(name, entry))) {
        return yield* report(name)
      }
    },
    Effect.provideService(Nats, nats),
    Effect.provideService(Policy.RpcTimeout, timeout)
  )

  const highest = (name: string): number => newest.get(name)?.revision ?? 0
  const observer: Bucket.Observer = (name, operation) => {
    const before = highest(name)
    return Effect.fnUntraced(function* (entry) {
      if (Deferred.isDoneUnsafe(noticed) || (operation === "write" && entry.revision <= before)) {
        return yield* report(name)
      }
      if (nats.hasOtherServers() && entry.revision > before) {
        // The operation has taken effect, so its error must not be definite.
        yield* Effect.mapError(check(name), ({ text }) => new NoAnswer({ text }))
      }
      if (entry.revision > highest(name)) {
        newest.set(name, entry)
      }
    })
  }

  const checkAll = Effect.suspend(() => Effect.forEach([...newest.keys()], check, { discard: true }))

  return {
    observer,
    /** Succeeds if all buckets still have their newest entries. */
    check: checkAll,
    /**
     * Checks the buckets regularly until the scope closes, and returns the effect that fails once one has lost data.
     * This is no part of a renewal, so the node keeps its lease while only a store's server is down.
     */
    watch: Effect.fnUntraced(function* (node: NodeId) {
      const period = Duration.toMillis(yield* LeaseTime) / 3
      yield* Effect.ignore(checkAll).pipe(Effect.delay(period), Effect.forever, Effect.forkScoped)
      return Effect.flatMap(Deferred.await(noticed), (store) => Effect.fail(lostData(node, store)))
    })
  }
})

const lostData = (node: NodeId, store: string): LeaseLost =>
  new LeaseLost({
    text:
      `the server has lost data that ${node} has read or written (${store}): it has an older state, ` +
      `from a backup or after a power failure. Start ${node} again to continue from there`
  })

const isLost = Effect.fnUntraced(
  function* (name: string, entry: Bucket.Entry) {
    if (yield* Bucket.hasStored(name, entry)) {
      return false
    }
    // A server that is merely behind may have answered.
    if ((yield* Nats).hasOtherServers()) {
      yield* Bucket.readFence(name, yield* Bucket.fence(name))
    }
    return !(yield* Bucket.hasStored(name, entry))
  },
  // A server that is starting may not have loaded the bucket yet.
  Effect.retry({ while: Bucket.isMissing, times: 3, schedule: Schedule.spaced("1 second") }),
  Effect.catchIf(Bucket.isMissing, () => Effect.succeed(true))
)
