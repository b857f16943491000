import { Clock, Effect, Schema } from "effect"
import { Rpc, Rpcs } from "glomers"

/** Clients report that a user is online, and list the users who are online. */
export const Presence = Rpcs.make(
  Rpc.make("online", { request: { user: Schema.String } }),
  Rpc.make("list", { reply: { users: Schema.Array(Schema.String) } })
)

/** A user is online for a minute after the last request. */
export const layer = Presence.toLayer(
  Effect.sync(() => {
    const lastSeen = new Map<string, bigint>()
    const minute = 60_000_000_000n
    return {
      online: ({ user }) =>
        Effect.map(Clock.monotonicTimeNanos, (now) => {
          lastSeen.set(user, now)
          return {}
        }),
      list: () =>
        Effect.map(Clock.monotonicTimeNanos, (now) => ({
          users: [...lastSeen].filter(([, at]) => now - at < minute).map(([user]) => user)
        }))
    }
  })
)
