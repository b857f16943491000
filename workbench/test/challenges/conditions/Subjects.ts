/** The strategies that the sweep runs, and what each of them claims. A run has only the faults that its strategy claims. */
import { Array } from "effect"
import type { Challenge, Strategy } from "../../../../src/challenges/Challenge.ts"
import { challenges } from "../../../../src/challenges/registry.ts"

export interface Subject {
  /** The challenge and the strategy, such as `5c raft`. */
  readonly name: string
  readonly challenge: Challenge
  readonly strategy: Strategy
  readonly claims: Claims
}

export const faults = [
  "partition",
  "loss",
  "duplicate",
  "reorder",
  "pause",
  "crash",
  "clock",
  "disk",
  "stall",
  "stale"
] as const
export type Fault = (typeof faults)[number]

export interface Claims {
  /** The faults that it gets over. */
  readonly faults: ReadonlyArray<Fault>
  /** The faults beside which a node may restart without its disk. Undefined if it must never do so. */
  readonly forgetsBeside: ReadonlyArray<Fault> | undefined
  /** How a node may be away while the others go on: `cut` off from them, or `gone` for good. */
  readonly absences: ReadonlyArray<"cut" | "gone">
  /** Whether a request needs a majority of the nodes. */
  readonly needsMajority: boolean
  /** Whether nodes race for one value in a store, so only some of their requests are sure to succeed. */
  readonly races: boolean
  /** Whether its messages are bounded by size, and it gets by on slow links. Only then is its work checked. */
  readonly isFrugal: boolean
  /** The milliseconds from one batch to the next, if that is more than a round trip. */
  readonly periodMillis: number
  /** Whether it trusts a plain read of `seq-kv`. It then gets a store that always shows its newest state. */
  readonly needsFreshStore?: true
  /** A warning of the workload's checker that the design is known for. */
  readonly flaw?: string
}

const except = (...left: ReadonlyArray<Fault>): ReadonlyArray<Fault> => Array.difference(faults, left)

/** The claims of a strategy that the table below does not name. */
const usual = (strategy: Strategy): Claims => ({
  faults: strategy.ignoresDurability ? except("crash") : faults,
  forgetsBeside: faults,
  absences: strategy.isPublished ? [] : ["cut", "gone"],
  needsMajority: false,
  races: false,
  isFrugal: strategy.isPublished !== true,
  periodMillis: 0
})

const raft: Partial<Claims> = { forgetsBeside: undefined, needsMajority: true }
const leaderless: Partial<Claims> = { forgetsBeside: ["duplicate", "reorder"], absences: ["cut"] }
const firstNode: Partial<Claims> = { faults: except("crash", "duplicate"), absences: [] }
const racing: Partial<Claims> = { races: true, isFrugal: false }

/** By workload and strategy. The reasons are in `docs/durability.md`, and in the first comment of each strategy. */
const exceptions: { readonly [name: string]: Partial<Claims> } = {
  "unique-ids simple": { faults: except("clock") },
  "unique-ids snowflake": { faults: except("clock") },
  "unique-ids sequential": racing,
  "broadcast simple": { periodMillis: 500 },
  "broadcast flood": { faults: except("crash", "partition", "loss") },
  "broadcast jittered-batches": { faults: except("crash", "partition", "loss") },
  "counter cas": racing,
  "counter broadcast-cas": { faults: except("crash") },
  "counter shared-cas": { ...racing, faults: ["clock"], needsFreshStore: true },
  "counter shared-totals": { absences: ["cut"] },
  "kafka simple": firstNode,
  "kafka read-replicas": { ...firstNode, periodMillis: 300 },
  "kafka cas": racing,
  "kafka primary": { ...racing, faults: except("duplicate") },
  "kafka primary-seq": { ...racing, faults: except("duplicate"), flaw: "lost-commit" },
  "kafka leaderless": leaderless,
  "kafka replicated": { absences: [] },
  "kafka raft": raft,
  "txn-rw-register simple": { absences: ["cut"], isFrugal: false },
  "txn-rw-register total-order": racing,
  "txn-rw-register raft": raft,
  "txn-list-append raft": raft,
  "txn-list-append datomic": racing,
  "txn-list-append single": { faults: except("duplicate"), forgetsBeside: undefined, absences: [] },
  "txn-list-append leaderless": leaderless,
  "lin-kv raft": raft,
  "lin-kv leases": raft,
  "lin-kv proxy": { faults: except("duplicate") }
}

const all: ReadonlyArray<Subject> = challenges.flatMap((challenge) =>
  Object.entries(challenge.strategies).map(([name, strategy]) => ({
    name: `${challenge.id} ${name}`,
    challenge,
    strategy,
    claims: { ...usual(strategy), ...exceptions[`${challenge.workload.replace(/^\w+-(?=counter)/, "")} ${name}`] }
  }))
)

/**
 * A strategy that several challenges share runs only in the last of them, whose judgement is the strictest. On its one
 * node, `no-replication` is the same as 6a, and on several it claims nothing.
 */
export const subjects: ReadonlyArray<Subject> = Array.dedupeWith(
  all.filter(({ name }) => !name.endsWith(" no-replication")).toReversed(),
  (one, other) => one.strategy.layer === other.strategy.layer && one.challenge.workload === other.challenge.workload
).toReversed()
