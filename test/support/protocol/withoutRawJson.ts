import { Effect } from "effect"

/** Runs an effect with the `JSON` of Node 20, which cannot keep the text of a number. */
export const withoutRawJson = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.acquireUseRelease(
    Effect.sync(() => {
      const members = Object.getOwnPropertyDescriptors(JSON)
      Reflect.deleteProperty(JSON, "rawJSON")
      Reflect.deleteProperty(JSON, "isRawJSON")
      return members
    }),
    () => effect,
    (members) => Effect.sync(() => Object.defineProperties(JSON, members))
  )
