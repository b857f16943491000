/**
 * A counter in a key-value store. Each node writes only its own key, and a read sums all keys. This design is correct
 * on `lin-kv`.
 */
import { Effect, Layer, Option, Schema, Semaphore } from "effect"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import { type Kv, LinKv } from "../../../src/services/kv/Kv.ts"
import { Node } from "../../../src/services/Node.ts"

export const layer = Layer.unwrap(LinKv.use((store) => make(store)))

/** The counter in the given store. */
export const make = Effect.fnUntraced(function* (store: Kv) {
  const node = yield* Node
  const totals = store.collection({ key: Schema.String, value: Schema.Int })
  const turn = yield* Semaphore.make(1)
  let own = 0

  return Layer.mergeAll(
    Node.serve(Counter.add, ({ delta }) =>
      turn.withPermit(Effect.suspend(() => totals.write(node.id, (own += delta)))).pipe(Effect.as({}))
    ),
    Node.serve(Counter.read, () =>
      Effect.forEach(node.nodeIds, (id) => totals.readOption(id)).pipe(
        Effect.map((values) => ({ value: values.reduce((sum, value) => sum + Option.getOrElse(value, () => 0), 0) }))
      )
    )
  )
})
