/** A node of registers in each kind of fold, for the tests of what all folds do with their data. */
import { Effect, Layer, Option, Schema } from "effect"
import { Folded, Rpc, Rpcs } from "../../../src/index.ts"
import { Raft } from "../../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../../src/replication.ts"

const Entry = Schema.Struct({ key: Schema.Int, version: Schema.Int, value: Schema.Json })
export type Entry = typeof Entry.Type
type State = Readonly<Record<number, Entry>>

export const Registers = Rpcs.make(
  Rpc.make("write", { request: Entry.fields }),
  Rpc.make("read", { reply: { entries: Schema.Array(Entry) } })
)

export const kinds = ["local", "gossip", "raft"] as const
export type Kind = (typeof kinds)[number]

/** The entry with the highest version wins. `onSnapshot` is called for each snapshot or checkpoint. */
export const layer = (kind: Kind, onSnapshot = () => {}) => layerOfTables([kind], onSnapshot)

/** Spreads the keys over one fold of each of these kinds. */
export const layerOfTables = (tables: ReadonlyArray<Kind>, onSnapshot = () => {}) => {
  const apply = (all: State, entry: Entry): State =>
    entry.version < (all[entry.key]?.version ?? 0) ? all : { ...all, [entry.key]: entry }
  const merge = (all: State, entries: ReadonlyArray<Entry>) => entries.reduce(apply, all)
  const snapshot = (all: State) => (onSnapshot(), Object.values(all))
  const fold = { initial: {} as State, item: Entry, element: Entry, apply, snapshot, compact: snapshot, merge }
  const ofFolded = ({ get, modify }: Folded.Folded<State, Entry>) => ({
    get,
    submit: (entry: Entry) => modify(() => [{}, Option.some(entry)])
  })
  const openers = (name: string) => ({
    local: Effect.map(Folded.local(name, fold), ofFolded),
    gossip: Effect.map(Replicated.gossip(name, fold), ofFolded),
    raft: Raft.replicate({
      ...fold,
      name,
      command: Entry,
      apply: (all, entry) => [{}, apply(all, entry)],
      restore: (entries) => merge({}, entries)
    })
  })
  const openAll = Effect.forEach(tables, (kind, at) => openers(`registers${at || ""}`)[kind])
  return Effect.map(openAll, (all) => ({
    write: (entry: Entry) => all[Math.abs(entry.key) % all.length]!.submit(entry),
    read: () =>
      Effect.map(
        Effect.forEach(all, ({ get }) => get),
        (states) => ({ entries: Object.values<Entry>(Object.assign({}, ...states)) })
      )
  })).pipe(Registers.toLayer, Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]))
}
