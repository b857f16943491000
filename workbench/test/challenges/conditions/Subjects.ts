/** The strategies that the sweep runs, and the faults that follow from their promises. */
import { Array, Record } from "effect"
import type { Challenge, Strategy } from "../../../../src/challenges/Challenge.ts"
import { type Exception, type Fault, faults, type Need } from "../../../../src/challenges/Promises.ts"
import { challenges } from "../../../../src/challenges/registry.ts"
import type { DurabilityLevel } from "../../../../src/services/storage/Durability.ts"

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
 * whose writes need never arrive promises nothing beyond a single node.
 */
export const subjects: ReadonlyArray<Subject> = Array.dedupeWith(
  all.filter(({ strategy }) => strategy.readAge.seconds < Infinity).toReversed(),
  (one, other) => one.strategy.layer === other.strategy.layer && one.challenge.workload === other.challenge.workload
).toReversed()

export const levelsOf = ({ strategy }: Subject): ReadonlyArray<DurabilityLevel> => strategy.levels ?? ["memory"]

/** The faults that can affect the strategy at this level, and that it promises to survive. */
export const faultsOf = (subject: Subject, level: DurabilityLevel): ReadonlyArray<Fault> =>
  Record.keys(faults).filter((fault) => canAffect(subject, level, fault) && survives(subject, level, [fault]))

export const survives = ({ strategy }: Subject, level: DurabilityLevel, together: ReadonlyArray<Fault>): boolean =>
  !strategy.exceptions?.some((exception) => applies(exception, level, together))

export const applies = (exception: Exception, level: DurabilityLevel, together: ReadonlyArray<Fault>): boolean =>
  (exception.onlyAt ?? level) === level &&
  (exception.onlyWith === undefined || together.includes(exception.onlyWith)) &&
  exception.faults.some((fault) => together.includes(fault))

const canAffect = (subject: Subject, level: DurabilityLevel, fault: Fault): boolean => {
  const hasPeers = subject.challenge.flags.nodeCount > 1
  switch (fault) {
    case "pause":
    case "clock":
      return true
    case "disk":
      return level === "synced"
    case "stall":
    case "stale":
    case "storeCut":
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

export const dependsOn = ({ strategy: { needs, readAge } }: Subject, need: Need): boolean =>
  [...needs.read, ...needs.write, ...readAge.through].includes(need)

/** Whether its messages are bounded by size, and it gets by on slow links. Only then is its work checked. */
export const isFrugal = ({ strategy: { hasUnboundedMessages, isPublished, races } }: Subject): boolean =>
  !(hasUnboundedMessages || isPublished || races)
