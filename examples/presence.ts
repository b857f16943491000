import { Clock, Duration, Effect, HashMap, Ref, Schema } from "effect"
import { Rpc, Rpcs } from "glomers"

/** Clients report that a user is online, and list the users who are online. */
export const Presence = Rpcs.make(
  Rpc.make("online", { request: { user: Schema.String } }),
  Rpc.make("list", { reply: { users: Schema.Array(Schema.String) } })
)

/** A user is online for a minute after the last request. */
export const layer = Presence.toLayer(
  Effect.gen(function* () {
    const lastSeen = yield* Ref.make(HashMap.empty<string, bigint>())
    return {
      online: Effect.fn("Presence.online")(function* ({ user }) {
        const now = yield* Clock.monotonicTimeNanos
        yield* Ref.update(lastSeen, HashMap.set(user, now))
        return {}
      }),
      list: Effect.fn("Presence.list")(function* () {
        const now = yield* Clock.monotonicTimeNanos
        const isRecent = (at: bigint) => Duration.isLessThan(Duration.nanos(now - at), Duration.minutes(1))
        const online = yield* Ref.updateAndGet(lastSeen, HashMap.filter(isRecent))
        return { users: [...HashMap.keys(online)].toSorted() }
      })
    }
  })
)
