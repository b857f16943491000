import { Effect, Schema } from "effect"
import { Rpc, Rpcs } from "glomers"
import { Raft } from "glomers/raft"
import { assert, it } from "glomers/vitest"

const First = Schema.Struct({ by: Schema.String })
const Second = Schema.Struct({ by: Schema.String, count: Schema.optionalKey(Schema.Int) })
const Tickets = Rpcs.make(Rpc.make("take", { request: Second.fields, reply: { last: Schema.Int } }))

const version = (command: Schema.Codec<typeof Second.Type, unknown>) =>
  Tickets.toLayer(
    Raft.replicate({
      name: "tickets",
      initial: 0,
      command,
      apply: (last, { count = 1 }) => [{ last: last + count }, last + count],
      element: Schema.Int,
      snapshot: (last) => [last],
      restore: ([last = 0]) => last
    }).pipe(Effect.map(({ submit }) => ({ take: submit })))
  )

const options = { size: 3, durability: "synced" } as const

it.cluster("gives out no ticket twice", version(First), options, ({ nodes: [a, b, c], restartWith }) =>
  Effect.gen(function* () {
    yield* restartWith(a, version(Second))
    yield* restartWith(b, version(Second))
    assert.deepStrictEqual(yield* a.call(Tickets.take, { by: "ann", count: 10 }), { last: 10 })
    yield* Effect.sleep("1 second")
    assert.include((yield* Effect.flip(c.call(Tickets.take, { by: "bob" }))).text, "stays behind")
    yield* restartWith(c, version(Second))
    assert.deepStrictEqual(yield* c.call(Tickets.take, { by: "bob" }), { last: 11 })
  })
)
