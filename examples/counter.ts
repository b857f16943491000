import { Effect, Option, Schema } from "effect"
import { Node, NodeId, SeqKv } from "glomers"
import { Counter } from "glomers/protocol"

/** A counter in `seq-kv`. Each node adds to a key of its own, and a read sums the keys of all nodes. */
export const layer = Counter.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const store = yield* SeqKv
    const totals = store.collection({ key: NodeId, value: Schema.Struct({ total: Schema.Int, version: Schema.Int }) })

    const add = (delta: number) =>
      totals.update(node.id, (stored) => {
        const { total, version } = Option.getOrElse(stored, () => ({ total: 0, version: 0 }))
        return { total: total + delta, version: version + 1 }
      })

    return {
      add: ({ delta }) => Effect.as(add(delta), {}),
      read: Effect.fn("Counter.read")(function* () {
        // `seq-kv` may show old values to a node until that node changes the store. The new version is such a change.
        yield* add(0)
        const stored = yield* Effect.forEach(node.nodeIds, (id) => totals.readOption(id))
        return { value: stored.flatMap(Option.toArray).reduce((sum, { total }) => sum + total, 0) }
      })
    }
  })
)
