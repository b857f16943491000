/** Other authors' designs of the counter, for comparison with ours. */
import type { Challenge } from "../../Challenge.ts"
import * as Guarantees from "../../Guarantees.ts"
import type { Kind } from "../Delta.ts"
import * as cas from "./cas.ts"
import * as crdt from "./crdt.ts"
import * as deltas from "./deltas.ts"
import * as sharedCas from "./sharedCas.ts"
import * as sharedTotals from "./sharedTotals.ts"

/** The designs that count every acknowledged addition once, as far as their level of durability allows. */
export const sound = (kind: Kind): Challenge["strategies"] => ({
  crdt: {
    summary: "every node sends its total to the others, no store",
    layer: crdt.layer(kind),
    ...Guarantees.replicated
  },
  deltas: {
    summary: "every addition is sent to every node, in batches, no store",
    layer: deltas.layer(kind),
    ...Guarantees.replicated
  },
  cas: {
    summary: "one key in seq-kv, by compare-and-set; reads need the store as well",
    layer: cas.layer(kind),
    ...Guarantees.racing
  }
})

const ofSharedTotals = Guarantees.except(Guarantees.stored, {
  faults: ["crashStop"],
  waives: ["durability", "convergence"],
  consequence:
    "The store may show some nodes an old total of that node for ever, so their reads lack its last additions."
})

const cuts = ["lastingPartition", "multiwayPartition", "linkFailure", "asymmetricPartition"] as const

const flawsOfSharedCas: ReadonlyArray<Guarantees.Exception> = [
  {
    faults: ["partition", "loss", "duplicate", "reorder", "pause", "restart", "storeStall", ...cuts, "storePartition"],
    waives: ["freshness", "monotonicReads", "durability", "uniqueness", "consistency"],
    consequence: "An addition can be counted many times, or the stored sum can stop changing for good."
  },
  {
    faults: ["partition", "pause", "restart", ...cuts, "crashStop", "storePartition"],
    waives: ["availability", "progress"],
    consequence: "A node refuses additions once too many of them wait for a peer."
  },
  {
    faults: ["crashStop"],
    waives: ["durability"],
    consequence: "If that node wrote last, and no other node reaches the same sum, the stored sum never changes again."
  },
  {
    faults: ["staleRead"],
    waives: ["freshness", "monotonicReads", "durability", "convergence"],
    consequence: "A read can lack the last additions, also the node's own, even when nothing has failed."
  }
]

export const flawed = (kind: Kind): Challenge["strategies"] => ({
  "shared-cas": {
    summary: "every addition is sent to every node, and each tries the same compare-and-set of one key in seq-kv",
    layer: sharedCas.layer(kind),
    needs: Guarantees.stored.needs,
    readAge: { seconds: 10, through: ["every link", "the store"] },
    exceptions: flawsOfSharedCas,
    assumes: { nearbyStore: true },
    keepsFlaws: true
  },
  "shared-totals": {
    summary: "every node keeps its total in seq-kv and sends it to the others every second; a read merges both",
    layer: sharedTotals.layer(kind),
    ...ofSharedTotals,
    readAge: { seconds: 2, through: ["a direct link"] }
  }
})
