/**
 * What the swarm test has to know about a design to give it conditions that it can carry. Hints guarantee nothing to users.
 */
import type { Subject } from "./Subjects.ts"

export interface Hints {
  /** Whether nodes race for one value in a store, so the strategy needs a store that is close by. */
  readonly races?: true
  /** Whether a message may grow with the state, so the strategy needs fast links. */
  readonly hasUnboundedMessages?: true
  /** The strategy sends a peer only one batch in this many milliseconds, which limits the load that it can carry. */
  readonly batchMillis?: number
}

export const of = ({ name }: Subject): Hints => byName[name] ?? {}

export const byName: { readonly [subject: string]: Hints } = {
  "2 sequential": { races: true },
  "3c simple": { batchMillis: 500 },
  "4 cas": { races: true },
  "4 shared-cas": { races: true },
  "5b cas": { races: true },
  "5b primary": { races: true },
  "5b read-replicas": { batchMillis: 300 },
  "5c primary-seq": { races: true },
  "6c simple": { hasUnboundedMessages: true },
  "6c total-order": { races: true },
  "append datomic": { races: true },
  "pn-counter cas": { races: true },
  "pn-counter shared-cas": { races: true }
}

/** Whether a strategy's messages are bounded by size, so it gets by on slow links. Only then is its work checked. */
export const isFrugal = (subject: Subject): boolean =>
  !(of(subject).hasUnboundedMessages || of(subject).races || subject.strategy.keepsFlaws)
