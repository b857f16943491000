import { type Duration, Effect, Option, Schema } from "effect"
import { LinKv, Node } from "../../../../src/index.ts"
import { UniqueIds } from "../../../../src/protocol.ts"

/** A node that counts its ids by a read and a write without a lock. Each reply takes `moment`, if that is given. */
export const countsWithoutLock = (moment?: Duration.Input) =>
  UniqueIds.toLayer(
    Effect.gen(function* () {
      const { id } = yield* Node
      const counts = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
      return {
        generate: Effect.fnUntraced(function* () {
          const count = Option.getOrElse(yield* counts.readOption(id), () => 0)
          yield* counts.write(id, count + 1)
          yield* moment === undefined ? Effect.void : Effect.sleep(moment)
          return { id: `${id}-${count}` }
        })
      }
    })
  )
