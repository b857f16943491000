/** The seeds of the gate, by strategy. A change to what is dealt or drawn gives them other conditions. */
import { Array } from "effect"
import { seeds, sweep } from "../sweep.ts"
import { roundLength } from "../../../verification/swarm/Profiles.ts"
import type { Subject } from "../../../verification/swarm/Subjects.ts"

/** The fixed seeds below, and one round of profiles. */
export const ofLongGate = (subject: Subject): ReadonlyArray<string> =>
  Array.union(fixed(subject), seeds(roundLength(subject)))

/** Those of the long gate, or the short gate's share of them. */
export const ofThisGate = (subject: Subject): ReadonlyArray<string> => sweep(roundLength(subject), fixed(subject))

const fixed = ({ name }: Subject): ReadonlyArray<string> => [found, reaching].flatMap((all) => all[name] ?? [])

type Seeds = { readonly [subject: string]: ReadonlyArray<string> }

/** Each of these has found a bug. */
const found: Seeds = {
  "3d tree": ["10"],
  "3e hub-jittered": ["405"],
  "4 broadcast-cas": ["5", "15", "22"],
  "5b leader": ["10"],
  "5b sharded": ["55", "80", "20135"],
  "5c replicated": ["9"],
  "6c replicated": ["18"],
  "append raft": ["2"],
  "append-available leaderless": ["41"],
  "g-set replicated": ["2"],
  "pn-counter broadcast-cas": ["708"],
  "pn-counter crdt": ["403"]
}

/** With the others, these reach every limit. */
const reaching: Seeds = {
  "3c replicated": ["2", "3", "5", "18", "43"],
  "5b cas": ["2"],
  "5b leader": ["18"],
  "5b read-replicas": ["2", "7"],
  "5b sharded": ["29"],
  "5c raft": ["3", "6", "14", "85", "160"],
  "5c replicated": ["7", "11", "5011"],
  "6c total-order": ["1", "2", "5"],
  "lin-kv raft": ["67", "475"]
}
