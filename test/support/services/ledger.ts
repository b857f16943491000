/** A service that lists its entries, on each library and in several versions of its schema. */
import { Effect, Layer, Option, Schema } from "effect"
import { Folded, Rpc, Rpcs } from "../../../src/index.ts"
import { Raft } from "../../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../../src/replication.ts"

const id = Schema.Int
const meal = Schema.optionalKey(Schema.String)
const All = Schema.TaggedUnion({ Book: { id, meal }, Cancel: { id } })
export type Entry = typeof All.Type

const [book, withMeal, cancel] = [{ _tag: "Book" }, { _tag: "Book", meal: "soup" }, { _tag: "Cancel" }] as const

/** The schema of each version, and the entries that its clients add. */
export const versions = {
  first: { schema: Schema.TaggedUnion({ Book: { id } }), entries: [book] },
  cancel: { schema: Schema.TaggedUnion({ Book: { id }, Cancel: { id } }), entries: [book, book, cancel] },
  optional: { schema: Schema.TaggedUnion({ Book: { id, meal } }), entries: [book, book, withMeal] },
  required: { schema: Schema.TaggedUnion({ Book: { id, meal: Schema.String } }), entries: [withMeal] },
  all: { schema: All, entries: [book, withMeal, cancel] }
}
export type Version = keyof typeof versions

export type Library = "Raft" | "replication" | "one node"

export const Ledger = Rpcs.make(
  Rpc.make("add", { request: { entry: All }, reply: { position: Schema.Int } }),
  Rpc.make("read", { reply: { entries: Schema.Array(All) } })
)

type State = ReadonlyArray<Entry>

const merge = (state: State, entries: State) => [
  ...state,
  ...entries.filter(({ id }) => state.every((old) => old.id !== id))
]

/** With `hasOpaqueSnapshots`, every version can read the snapshots of every other version. */
export const layerOf = (
  library: Library,
  version: Version,
  { hasOpaqueSnapshots = false, strict = undefined } = {}
) => {
  const item = versions[version].schema as Schema.Codec<Entry, any>
  const element = hasOpaqueSnapshots ? All : item
  const fold = { strict, initial: [] as State, item, element, snapshot: (state: State) => state, merge }
  const apply = (state: State, entry: Entry) => merge(state, [entry])
  const handlers = Effect.gen(function* () {
    if (library === "Raft") {
      const { get, submit } = yield* Raft.replicate({
        ...fold,
        name: "ledger",
        command: item,
        apply: (state, entry) => [{ position: state.length }, apply(state, entry)],
        restore: (entries) => entries
      })
      return {
        add: ({ entry }: { entry: Entry }) => submit(entry),
        read: () => Effect.map(get, (entries) => ({ entries }))
      }
    }
    const { get, modify } = yield* library === "replication"
      ? Replicated.gossip("ledger", { ...fold, apply })
      : Folded.local("ledger", { ...fold, apply })
    return {
      add: ({ entry }: { entry: Entry }) => modify((state) => [{ position: state.length }, Option.some(entry)]),
      read: () => Effect.map(get, (entries) => ({ entries }))
    }
  })
  return Layer.provide(Ledger.toLayer(handlers), [Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
}
