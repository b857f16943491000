/**
 * Deals the levels, faults and loads of a strategy to its seeds, like cards. Independent draws would leave rare pairs
 * untested. A round of consecutive seeds has every promised pair of a level and a fault, and each round is dealt anew.
 */
import { Array, type Random } from "effect"
import type { Fault } from "../../../../src/challenges/Promises.ts"
import type { DurabilityLevel } from "../../../../src/services/storage/Durability.ts"
import * as Draw from "../../../world/time/Draw.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { faultsOf, isFrugal, levelsOf, type Subject, survives } from "./Subjects.ts"

export interface Hand {
  readonly level: DurabilityLevel
  readonly faults: ReadonlyArray<Fault>
  readonly shape: Shape
}

/** The shapes of a load, which `Load.ts` describes. */
export type Shape = "official" | "steady" | "bursts" | "trickle" | "moving" | "returning" | "large" | "long"

/** The faults that go on until the load ends. A run has at most one of them. */
export const lasting = ["cut", "oneWay", "gone", "storeCut"] as const

export const of = (subject: Subject, seed: string): Hand => {
  const [index, length] = [Number(seed) - 1, roundLength(subject)]
  return deal(subject, Math.floor(index / length))[index % length]!
}

export const roundLength = (subject: Subject): number => deal(subject, 0).length

const deal = (subject: Subject, round: number): ReadonlyArray<Hand> => {
  const random = Seeds.random(`${subject.name}/${round}`, "hands")
  const hand = (shape: Shape, ...wanted: ReadonlyArray<Fault>): Hand => {
    const level = Draw.pick(random, levelsOf(subject))
    return { level, shape, faults: Array.intersection(wanted, faultsOf(subject, level)) }
  }
  const heavy = [hand("long"), hand("large", "partition", ...(Draw.chance(random, 0.3) ? (["restart"] as const) : []))]
  return Draw.shuffle(random, [
    hand("official"),
    hand("bursts"),
    hand("moving", "partition"),
    ...(isFrugal(subject) ? heavy : []),
    ...recoveries(subject),
    ...levelsOf(subject).flatMap((level) => withFaults(subject, level, random))
  ])
}

/** A node without a disk must not use an offset or a version again. Few of its restarts put that to the test. */
const recoveries = (subject: Subject): ReadonlyArray<Hand> => {
  const hasOrder = subject.challenge.workload === "kafka" || subject.challenge.workload.startsWith("txn")
  const hand: Hand = { level: "replicated", shape: "returning", faults: ["restart", "partition", "clock"] }
  return hasOrder && levelsOf(subject).includes(hand.level) && survives(subject, hand.level, hand.faults)
    ? Array.replicate(hand, 5)
    : []
}

/** Each hand has only some kinds of fault, so that no kind always hides another. */
const withFaults = (subject: Subject, level: DurabilityLevel, random: Random.Random): ReadonlyArray<Hand> => {
  const promised = faultsOf(subject, level)
  const [long, passing] = [Array.intersection(promised, lasting), Array.difference(promised, lasting)]
  const fits = (faults: ReadonlyArray<Fault>) =>
    faults.every((fault) => promised.includes(fault)) && survives(subject, level, faults)
  // A restart is hardest if the node cannot trust its clock, or cannot reach its peers.
  const restarts = [["clock"] as const, ["partition"] as const, Draw.shuffle(random, long)].flatMap((others) =>
    others
      .map((other): Array<Fault> => ["restart", other])
      .filter(fits)
      .slice(0, 1)
  )
  const main = [...long.map((fault) => [fault]), ...restarts]
  const hands: ReadonlyArray<Array<Fault>> = restarts.length < 2 ? [...main, [Draw.pick(random, passing)]] : main
  for (const fault of Draw.shuffle(random, passing)) {
    for (const hand of Draw.shuffle(random, hands)) {
      const isDue = !hands.flat().includes(fault) || Draw.chance(random, 0.15)
      if (isDue && !hand.includes(fault) && fits([...hand, fault])) {
        hand.push(fault)
      }
    }
  }
  return hands.map((faults) => ({
    level,
    faults,
    shape: Draw.pick(random, ["steady", "bursts", faults.includes("restart") ? "steady" : "trickle"] as const)
  }))
}
