/** The strategies that the swarm test runs, the faults that can affect them, and the checks that their exceptions waive. */
import { Array, Record } from "effect"
import { type Challenge, findStrategy, type Strategy } from "../../../src/challenges/Challenge.ts"
import { type Check, type Exception, type Fault, faults, type Needs } from "../../../src/challenges/Guarantees.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import type { DurabilityLevel } from "../../../src/services/storage/Durability.ts"

export interface Subject {
  /** The challenge and the strategy, such as `5c raft`. */
  readonly name: string
  readonly challenge: Challenge
  readonly strategy: Strategy
}

const all: ReadonlyArray<Subject> = challenges.flatMap((challenge) =>
  Object.entries(challenge.strategies).map(([name, strategy]) => ({
    name: `${challenge.id} ${name}`,
    challenge,
    strategy
  }))
)

/**
 * A strategy that several challenges share runs only in the last of them, whose judgement is the strictest. A strategy
 * whose writes need never arrive guarantees nothing beyond a single node.
 */
export const subjects: ReadonlyArray<Subject> = Array.dedupeWith(
  all.filter(({ strategy }) => strategy.readAge.seconds < Infinity).toReversed(),
  (one, other) => one.strategy.layer === other.strategy.layer && one.challenge.workload === other.challenge.workload
).toReversed()

export const levelsOf = ({ strategy }: Subject): ReadonlyArray<DurabilityLevel> => strategy.levels ?? ["memory"]

/** The faults that can affect the strategy at this level. */
export const faultsOf = (subject: Subject, level: DurabilityLevel): ReadonlyArray<Fault> =>
  Record.keys(faults).filter((fault) => canAffect(subject, level, fault))

/** The checks that need not hold in a run with these faults. */
export const waived = (
  { strategy: { exceptions = [] } }: Subject,
  level: DurabilityLevel,
  together: ReadonlyArray<Fault>
): ReadonlyArray<Check> =>
  Array.dedupe(exceptions.flatMap((exception) => (applies(exception, level, together) ? exception.waives : [])))

export const applies = (exception: Exception, level: DurabilityLevel, together: ReadonlyArray<Fault>): boolean =>
  (exception.onlyAt ?? [level]).includes(level) &&
  (exception.onlyWith === undefined || together.includes(exception.onlyWith)) &&
  (exception.faults.length === 0 || exception.faults.some((fault) => together.includes(fault)))

const canAffect = (subject: Subject, level: DurabilityLevel, fault: Fault): boolean => {
  const hasPeers = subject.challenge.flags.nodeCount > 1
  switch (fault) {
    case "pause":
    case "clockSkew":
      return true
    case "diskFailure":
    case "diskFull":
      return level === "synced"
    case "storeStall":
    case "staleRead":
    case "storePartition":
      return dependsOn(subject, "the store")
    case "restart":
      // A single node with `memory` loses everything, as that level says.
      return hasPeers || keepsData(subject, level)
    default:
      return hasPeers
  }
}

/** Whether a node has its data after a restart, without the help of a peer. */
export const keepsData = ({ strategy }: Subject, level: DurabilityLevel): boolean =>
  level === "synced" || strategy.survivesCrash === true

export const dependsOn = ({ strategy: { needs, readAge } }: Subject, need: Needs[number]): boolean =>
  [...needs.read, ...needs.write, ...readAge.through].includes(need)

/** Whether the strategy runs on Raft. */
export const hasLeader = (subject: Subject): boolean => dependsOn(subject, "a majority's leader")

/** Whether a strategy's messages are bounded by size, so it gets by on slow links. Only then is its work checked. */
export const isFrugal = ({ strategy: { assumes, keepsFlaws } }: Subject): boolean =>
  !(assumes?.fastLinks || assumes?.nearbyStore || keepsFlaws)

/** Whether the strategy is the default of some challenge. */
export const isDefault = ({ strategy }: Subject): boolean =>
  challenges.some((challenge) => findStrategy(challenge)!.layer === strategy.layer)
