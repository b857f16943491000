import { Effect, Ref, Schedule, Schema } from "effect"
import { Node, Rpc } from "glomers"
import { Broadcast } from "glomers/protocol"

const Copy = Rpc.make("copy", { request: { message: Schema.Json } })

/** Sends at 0, 100 and 300 ms, and fails with `Timeout` at 700 ms. */
const schedule = Schedule.exponential("100 millis").pipe(Schedule.upTo({ times: 3 }))

/** A broadcast node that acknowledges a value once every peer has a copy. */
export const layer = Broadcast.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const values = yield* Ref.make<ReadonlyArray<Schema.Json>>([])
    const add = (message: Schema.Json) =>
      Ref.modify(values, (all) => [{}, all.includes(message) ? all : [...all, message]])

    yield* node.handle(Copy, ({ message }) => add(message))
    return {
      topology: () => Effect.succeed({}),
      broadcast: Effect.fn("Broadcast.broadcast")(function* ({ message }) {
        yield* Effect.forEach(node.peers, (peer) => node.call(Copy, peer, { message }, { schedule }))
        return yield* add(message)
      }),
      read: () => Effect.map(Ref.get(values), (messages) => ({ messages }))
    }
  })
)
