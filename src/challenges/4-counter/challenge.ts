/**
 * Challenge 4, the grow-only counter over a sequentially consistent store whose reads may be old, and the PN-counter,
 * which also accepts negative additions.
 */
import type { Challenge } from "../Challenge.ts"
import { official } from "../Official.ts"
import type { Kind } from "./Delta.ts"
import * as broadcastCas from "./further/broadcastCas.ts"
import * as cas from "./published/cas.ts"
import * as crdt from "./published/crdt.ts"
import * as deltas from "./published/deltas.ts"
import * as perNode from "./perNode.ts"
import * as sharedCas from "./published/sharedCas.ts"
import * as sharedTotals from "./published/sharedTotals.ts"
import * as simple from "./simple.ts"

const strategies = (kind: Kind): Challenge["strategies"] => ({
  "per-node": {
    summary: "every node keeps its own total in seq-kv, by compare-and-set, and reads the others'",
    layer: perNode.layer(kind),
    survivesCrash: true
  },
  simple: {
    summary: "every node writes its total to seq-kv once a second, and reads the others'",
    layer: simple.layer(kind),
    ignoresDurability: true
  },
  crdt: { summary: "every node sends its total to the others, no store", layer: crdt.layer(kind) },
  deltas: { summary: "every addition is sent to every node, in batches, no store", layer: deltas.layer(kind) },
  cas: {
    summary: "one key in seq-kv, by compare-and-set; reads need the store as well",
    layer: cas.layer(kind),
    survivesCrash: true
  },
  "broadcast-cas": {
    summary: "every addition is sent to every node, and each adds it to its own key in seq-kv by compare-and-set",
    layer: broadcastCas.layer(kind)
  },
  "shared-cas": {
    summary: "every addition is sent to every node, and each tries the same compare-and-set of one key in seq-kv",
    layer: sharedCas.layer(kind),
    ignoresDurability: true,
    isPublished: true
  },
  "shared-totals": {
    summary: "every node keeps its total in seq-kv and sends it to the others every second; a read merges both",
    layer: sharedTotals.layer(kind),
    survivesCrash: true
  }
})

/** 4: three nodes over `seq-kv`, with partitions. */
export const challenge4: Challenge = {
  id: "4",
  title: "Grow-only counter",
  ...official["4"],
  strategies: strategies("grow-only")
}

/** A workload of Maelstrom that is not part of Gossip Glomers. */
export const pnCounter: Challenge = {
  id: "pn-counter",
  title: "PN-counter",
  workload: "pn-counter",
  flags: official["4"].flags,
  strategies: strategies("positive-negative")
}
