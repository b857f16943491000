/** The seeds of the gate, by strategy. A change to what is dealt or drawn gives them other conditions. */
import { Array } from "effect"
import { chosen, seeds, sweep } from "../sweep.ts"
import { roundLength } from "../../../verification/swarm/Profiles.ts"
import type { Subject } from "../../../verification/swarm/Subjects.ts"

/** The seeds that reach rare limits, and one round of profiles. */
export const ofLongGate = (subject: Subject): ReadonlyArray<string> =>
  Array.union(reaching[subject.name] ?? [], seeds(roundLength(subject)))

/** The seeds of the long gate, the short gate's part of them, or those that `SWEEP_SEEDS` names. */
export const ofThisGate = (subject: Subject): ReadonlyArray<string> =>
  chosen ?? Array.union(reaching[subject.name] ?? [], sweep(roundLength(subject)))

/** With the other seeds, these seeds reach every limit. */
const reaching: { readonly [subject: string]: ReadonlyArray<string> } = {
  "3c replicated": ["2", "3", "5", "18", "43"],
  "5b cas": ["2"],
  "5b leader": ["18"],
  "5b read-replicas": ["2", "7"],
  "5b sharded": ["29"],
  "5c raft": ["3", "6", "14", "85", "160", "42"],
  "5c replicated": ["7", "11", "5011"],
  "6c total-order": ["1", "2", "5"],
  "lin-kv raft": ["67", "329", "475"]
}
