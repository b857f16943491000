/** The fixed seeds of the swarm test, by strategy. A change to what is dealt or drawn gives them other conditions. */
import { Array } from "effect"
import { chosen, isLongGate, seeds, sweep, tenthOf } from "../sweep.ts"
import { roundLength } from "../../../verification/swarm/Profiles.ts"
import { isDefault, type Subject } from "../../../verification/swarm/Subjects.ts"

/** The seeds that reach rare limits, and one round of profiles. */
export const allSeeds = (subject: Subject): ReadonlyArray<string> =>
  Array.union(reaching[subject.name] ?? [], seeds(roundLength(subject)))

/**
 * The seeds that `SWEEP_SEEDS` names, or else all seeds, or a gate's part of them. The long gate runs a whole round
 * only for a default, and leaves the rounds of the other strategies to the search.
 */
export const ofThisRun = (subject: Subject): ReadonlyArray<string> => {
  const partOfRound = isLongGate && !isDefault(subject) ? tenthOf : sweep
  return chosen ?? Array.union(reaching[subject.name] ?? [], partOfRound(roundLength(subject)))
}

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
