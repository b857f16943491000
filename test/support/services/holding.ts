/** A node that holds a resource, for the tests of each way in which a node can end. */
import { Effect, Schedule, Schema } from "effect"
import { LinKv, Node, NodeId, Policy, Rpc, Timers } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"

const Goodbye = Rpc.make("goodbye")

const locks = Effect.map(LinKv, (kv) => kv.collection({ key: Schema.String, value: Schema.String }))

const releases = {
  "an update": Effect.flatMap(locks, ({ update }) => update("lock", () => "free")),
  "a call to a peer": Node.use((node) => node.call(Goodbye, NodeId.make("n1"), {})),
  "an endless retry": Effect.flatMap(locks, ({ write }) =>
    Effect.retry(write("lock", "free"), Policy.retryUntilSuccess)
  )
}

/** Each part of a node that can hold a resource, with each kind of release. */
export const cases = ["layer", "handler", "timer"].flatMap((holder) =>
  Object.keys(releases).map((release) => ({ holder, release }))
)

/**
 * The node `n0` notes "held", and later "released" or "gave up". Its next finalizer notes "closed". A handler takes the
 * resource for the echo "hold", and notes any other echo.
 */
export const holding = ({ holder, release }, onNote) => {
  const note = (text) => Effect.sync(() => void onNote(text))
  return Echo.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      yield* node.handle(Goodbye, () => Effect.succeed({}))
      const isHolder = (part) => node.id === "n0" && part === holder
      const hold = Effect.andThen(
        Effect.addFinalizer(() => note("closed")),
        Effect.acquireRelease(note("held"), () =>
          Effect.matchEffect(releases[release], { onSuccess: () => note("released"), onFailure: () => note("gave up") })
        )
      )
      const work = Effect.scoped(Effect.andThen(hold, Effect.never))
      if (isHolder("layer")) {
        yield* hold
      }
      if (isHolder("timer")) {
        yield* (yield* Timers).recur("work", Schedule.spaced("1 millis"), work)
      }
      return {
        echo: ({ echo }) => Effect.as(echo !== "hold" ? note(echo) : isHolder("handler") ? work : Effect.void, { echo })
      }
    })
  )
}

/** The reply of the store or the peer to a request of a release. */
export const replyTo = ({ type }) => ({ type: `${type}_ok`, ...(type === "read" && { value: "held" }) })
