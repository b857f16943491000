/** Other authors' designs of the log, for comparison with ours. */
import { LinKv, SeqKv } from "../../../index.ts"
import type { Challenge } from "../../Challenge.ts"
import * as Guarantees from "../../Guarantees.ts"
import { appliesTwice, onFirstNode, owned } from "../declarations.ts"
import * as cas from "./cas.ts"
import * as leader from "./leader.ts"
import * as primary from "./primary.ts"
import * as readReplicas from "./readReplicas.ts"

const withPrimary = Guarantees.except(
  { ...Guarantees.racing, needs: { read: ["the store"], write: ["the first node", "the store"] } },
  appliesTwice
)

export const of5b: Challenge["strategies"] = {
  "read-replicas": {
    summary: "the first node makes all changes, and every node reads from its replica, which may be stale",
    layer: readReplicas.layer,
    ...Guarantees.except(onFirstNode, {
      faults: ["crashStop"],
      waives: ["convergence"],
      consequence: "If that is the first node, each replica keeps just the records that it had fetched."
    }),
    needs: { read: [], write: ["the first node"] },
    readAge: { seconds: 2, through: ["the first node"] },
    assumes: { batchMillis: 300 }
  },
  leader: { summary: "the first node owns all logs and stores segments in lin-kv", layer: leader.layer, ...owned },
  cas: {
    summary: "logs have no owner; nodes write segments to lin-kv by compare-and-set",
    layer: cas.layer,
    ...Guarantees.racing
  },
  primary: {
    summary: "the first node writes all logs to lin-kv, every node reads them there",
    layer: primary.layer(LinKv),
    ...withPrimary,
    keepsFlaws: true
  }
}

export const of5c: Challenge["strategies"] = {
  "primary-seq": {
    summary: "5b's primary, with committed offsets in seq-kv",
    layer: primary.layer(SeqKv),
    ...Guarantees.except(withPrimary, {
      faults: ["staleRead"],
      waives: ["freshness", "monotonicReads", "durability", "convergence"],
      consequence: "The other nodes may list old committed offsets for ever."
    }),
    keepsFlaws: true
  }
}
