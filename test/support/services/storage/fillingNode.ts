/**
 * A program that appends records to a fold until they are refused, or a number of times. It prints how many records it
 * has recovered and how many were acknowledged. Its arguments are the kind of fold, the shape of a record,
 * and that number.
 */
import { Effect, Layer, Option, Schema } from "effect"
import { Folded, Rpc, Rpcs, TestNode } from "../../../../src/index.ts"
import { Raft } from "../../../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../../../src/replication.ts"
import * as DiskFlags from "../../../../src/services/node/DiskFlags.ts"

const [kind, shape, times] = process.argv.slice(2) as [keyof typeof folds, keyof typeof shapes, string]

const many = <A>(make: (index: number) => A) => Array.from({ length: 2000 }, (_, index) => make(index))

const shapes = {
  ascii: { schema: Schema.String, make: () => "x".repeat(200_000) },
  wide: { schema: Schema.String, make: () => `語${"x".repeat(200_000)}` },
  tuples: {
    schema: Schema.Array(Schema.Tuple([Schema.String, Schema.Finite])),
    make: () => many((at) => [`key of ${at}`, at / 3])
  },
  objects: { schema: Schema.Array(Schema.Struct({ a: Schema.Array(Schema.Int) })), make: () => many(() => ({ a: [] })) }
}

const item: Schema.Codec<any> = shapes[shape].schema
const list = {
  initial: [] as ReadonlyArray<unknown>,
  item,
  apply: (all: ReadonlyArray<unknown>, one: unknown) => [...all, one]
}
const mergeable = { ...list, element: item, snapshot: (all: any) => all, merge: (_: unknown, all: any) => all }

const ofFolded = <State>(folded: Folded.Folded<State, any>, count: (state: State) => number) => ({
  add: (one: unknown) => folded.modify(() => [undefined, Option.some(one)]),
  count: Effect.map(folded.get, count)
})

const folds = {
  // Without `compact`, the journal grows although the state is one number.
  count: Effect.map(Folded.local("log", { initial: 0, item, apply: (count) => count + 1 }), (folded) =>
    ofFolded(folded, Number)
  ),
  list: Effect.map(Folded.local("log", { ...list, compact: (all) => all }), (folded) =>
    ofFolded(folded, (all) => all.length)
  ),
  gossip: Effect.map(Replicated.gossip("log", mergeable), (folded) => ofFolded(folded, (all) => all.length)),
  raft: Effect.map(
    Raft.replicate({
      ...mergeable,
      name: "log",
      command: item,
      apply: (all, one) => [undefined, list.apply(all, one)],
      restore: (all) => all
    }),
    (raft) => ({ add: raft.submit, count: Effect.map(raft.get, (all) => all.length) })
  )
}

const Calls = Rpcs.make(Rpc.make("add"), Rpc.make("count", { reply: { count: Schema.Int } }))

const layer = Calls.toLayer(
  Effect.map(folds[kind] as typeof folds.count, ({ add, count }) => ({
    add: () => Effect.as(add(JSON.parse(JSON.stringify(shapes[shape].make()))), {}),
    count: () => Effect.map(count, (count) => ({ count }))
  }))
)

const program = Effect.gen(function* () {
  const node = yield* TestNode.start(
    Layer.provide(layer, [Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]),
    { settings: Layer.fresh(DiskFlags.layer(process.argv)) }
  )
  const { count: recovered } = yield* Effect.retry(node.call(Calls.count, {}), { times: 20 })
  let [acknowledged, refusal] = [0, ""]
  while (acknowledged < Number(times) && refusal === "") {
    const reply = yield* node.ask({ type: "add" })
    acknowledged += Number(reply.type === "add_ok")
    refusal = String(reply["text"] ?? "")
  }
  process.stdout.write(`${JSON.stringify({ recovered, acknowledged, refusal })}\n`, () => process.exit())
  return yield* Effect.never
})

await Effect.runPromise(Effect.scoped(program))
