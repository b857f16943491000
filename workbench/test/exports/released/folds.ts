// Release 0.8.0: the schemas of a fold are codecs of JSON, so a program may use them for its own storage.
import type { Schema } from "effect"
import type { Raft } from "glomers/raft"
import { CausalOrder, Replicated, type Replication } from "glomers/replication"
type Codecs = ReadonlyArray<Schema.Codec<unknown, Schema.Json>>
type Item = { readonly after: typeof CausalOrder.After.Type }
export const ofRaft = (fold: Raft.CommandFold<number, number, number, number>): Codecs => [fold.command, fold.element]
export const ofOptions = ({ item, snapshots }: Replication.Options<number, number>): Codecs => [
  item,
  snapshots!.element
]
export const ofFold = (fold: Replicated.Mergeable<number, Item, number>): Codecs => {
  const ordered = CausalOrder.ordered({
    ...Replicated.mergeable<number, Item, number>(fold),
    placeholder: { after: [] }
  })
  return [ordered.item, ordered.element, Replicated.mergeable(fold).item, CausalOrder.Element<Item>(fold.item)]
}
