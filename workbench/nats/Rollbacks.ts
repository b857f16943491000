/**
 * Notices that a store has gone back in time: its server has returned with an older state, from a backup or after a
 * power failure. A node that continued would build on values that no other node can read.
 *
 * A bucket loses its last entries first, so a process remembers only the newest entry that it has read or written. It
 * must not replace a lost entry by a later one. With one server, `Lease.ts` prevents that by a check after each
 * reconnection. Among several servers, the bucket's server can restart while the connection lasts, so the remembered
 * entry is checked each time before it is replaced.
 */
import { Deferred, Effect, Schedule } from "effect"
import * as Policy from "../../src/services/Policy.ts"
import * as Bucket from "./Bucket.ts"
import { Nats } from "./Nats.ts"
import { NoAnswer } from "./NatsError.ts"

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

  return {
    observer,
    /** Succeeds if all buckets still have their newest entries. */
    check: Effect.suspend(() => Effect.forEach([...newest.keys()], check, { discard: true })),
    /** Waits until a bucket is found to have lost data, and returns its name. */
    noticed: Deferred.await(noticed)
  }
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
