/**
 * Gives each seed of a strategy a profile: a level, faults and a load. Independent draws would leave rare pairs
 * untested. So a round of consecutive seeds has every pair of a level and a fault, and each round is dealt anew.
 */
import { Array, Function, type Random } from "effect"
import type { Fault } from "../../../src/challenges/Guarantees.ts"
import type { DurabilityLevel } from "../../../src/services/storage/Durability.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import { dependsOn, faultsOf, isFrugal, levelsOf, type Subject, waived } from "./Subjects.ts"

export interface Profile {
  readonly level: DurabilityLevel
  readonly faults: ReadonlyArray<Fault>
  readonly shape: Shape
}

/** The shapes of a load, which `Load.ts` describes. */
export type Shape =
  | ("official" | "steady" | "bursts" | "trickle" | "idle" | "moving" | "returning")
  | ("large" | "long" | "wide" | "boundary" | "contended" | "plain")

/** The faults that go on until the load ends. A run has at most two of them. */
export const lasting = [
  "lastingPartition",
  "multiwayPartition",
  "linkFailure",
  "asymmetricPartition",
  "crashStop",
  "storePartition"
] as const

export const of = (subject: Subject, seed: string): Profile => {
  const [index, length] = [Number(seed) - 1, roundLength(subject)]
  return deal(subject, Math.floor(index / length))[index % length]!
}

export const roundLength = Function.memoize((subject: Subject): number => deal(subject, 0).length)

/** Whether the other faults of a profile waive no check that this fault alone would leave in force. */
export const isFairTo = (subject: Subject, { faults, level }: Omit<Profile, "shape">, fault: Fault): boolean =>
  Array.difference(waived(subject, level, faults), waived(subject, level, alone(fault))).length === 0

/** The fewest faults with which a run has this fault. */
export const alone = (fault: Fault): ReadonlyArray<Fault> =>
  fault === "overlappingRestarts" ? ["restart", fault] : [fault]

const deal = (subject: Subject, round: number): ReadonlyArray<Profile> => {
  const random = Seeds.random(`${subject.name}/${round}`, "hands")
  const levels = levelsOf(subject)
  const profile = (shape: Shape, wanted: ReadonlyArray<Fault> = [], level = Draw.pick(random, levels)): Profile => ({
    level,
    shape,
    faults: Array.intersection(wanted, faultsOf(subject, level))
  })
  const sometimes = (fault: Fault): ReadonlyArray<Fault> => (Draw.chance(random, 0.3) ? [fault] : [])
  const { flags, workload } = subject.challenge
  const hasOrder = workload === "kafka" || workload.startsWith("txn")
  const storesLog = hasOrder && dependsOn(subject, "the store")
  const anyShape = () => Draw.pick(random, ["steady", "returning", "idle"] as const)
  const only = (condition: boolean, ...profiles: ReadonlyArray<Profile>) => (condition ? profiles : [])
  return Draw.shuffle(random, [
    profile("official"),
    profile("bursts"),
    profile("moving", ["partition"]),
    ...only(isFrugal(subject), profile("long"), profile("large", ["partition", ...sometimes("restart")])),
    ...only(flags.nodeCount > 1, profile("wide", ["lastingPartition", ...sometimes("crashStop")])),
    ...only(storesLog && isFrugal(subject), profile("contended", ["multiwayPartition"])),
    ...only(
      storesLog,
      profile("boundary", ["restart", ...sometimes("lastingPartition")]),
      profile("boundary", [
        "storePartition",
        Draw.pick(random, ["linkFailure", "asymmetricPartition", "crashStop"] as const)
      ])
    ),
    ...only(levels.includes("synced"), profile("boundary", ["restart", ...sometimes("diskFull")], "synced")),
    // A node without a disk must not use an offset or a version again. Few of its restarts put that to the test.
    ...only(
      hasOrder && levels.includes("replicated"),
      ...Array.replicate(profile("returning", ["restart", "partition", "clockSkew"], "replicated"), 3),
      profile("returning", ["restart", "partition"], "memory"),
      profile("returning", ["restart", "linkFailure", "crashStop"], "memory")
    ),
    ...levels.flatMap((level) => withFaults(subject, level, random))
  ]).concat(
    only(
      flags.nodeCount > 1,
      profile("idle", [Draw.pick(random, ["partition", "partition", "lastingPartition"] as const)])
    ),
    levels.flatMap((level) =>
      only(
        faultsOf(subject, level).includes("restart"),
        profile("idle", ["restart", ...sometimes("clockSkew"), ...sometimes("partition")], level),
        // A restarted node may have a wrong clock and too few peers, or get messages from before its crash.
        profile(anyShape(), ["restart", "clockSkew", "partition"], level),
        profile(anyShape(), ["restart", "reorder", ...sometimes("duplicate")], level)
      )
    )
  )
}

/**
 * Each profile has only some kinds of fault, so that no kind always hides another. Every fault is in a profile that is
 * fair to it. The number of profiles is the same in every round.
 */
const withFaults = (subject: Subject, level: DurabilityLevel, random: Random.Random): ReadonlyArray<Profile> => {
  const affecting = Draw.shuffle(random, faultsOf(subject, level))
  const waivedBy = (faults: ReadonlyArray<Fault>) => waived(subject, level, faults).toSorted().join()
  const profiles = [...Map.groupBy(affecting, (fault) => waivedBy(alone(fault))).values()].flatMap((alike) => {
    const pairs: Array<Array<Fault>> = Array.chunksOf(Array.intersection(alike, lasting), 2)
    return pairs.length > 0 ? pairs : [[...alone(alike[0]!)]]
  })
  if (affecting.includes("restart") && waivedBy(["restart"]) === waivedBy([])) {
    // A restart is hardest if the node cannot reach its peers, or cannot trust its clock.
    const withRestart = Draw.pick(random, profiles)
    withRestart.push(...(waivedBy([...withRestart, "restart"]) === waivedBy(withRestart) ? alone("restart") : []))
    profiles.push(Array.intersection(["restart", "clockSkew"] as const, affecting))
    profiles.push(Array.intersection(["restart", "partition"] as const, affecting))
  }
  for (const fault of Array.difference(affecting, lasting)) {
    const isFair = (faults: ReadonlyArray<Fault>) => isFairTo(subject, { faults, level }, fault)
    for (const profile of Draw.shuffle(random, profiles)) {
      const more = [...profile, ...alone(fault)]
      const isDue = isFair(more) && !profiles.some((other) => other.includes(fault) && isFair(other))
      if ((isDue || Draw.chance(random, 0.15)) && waivedBy(more) === waivedBy(profile)) {
        profile.push(...alone(fault))
      }
    }
  }
  return profiles.map((faults) => ({
    level,
    faults: Array.dedupe(faults),
    shape: Draw.pick(random, ["steady", "bursts", faults.includes("restart") ? "steady" : "trickle"] as const)
  }))
}
