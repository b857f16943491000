/**
 * The cells of the grid of recovery: each default and Raft, under two loads, with each kind of fault. A client polls
 * only from the offset of its own send, so a consumer of 5b that begins at offset 0 has a separate test.
 */
import { findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import type { DurabilityLevel } from "../../../src/services/storage/Durability.ts"
import { levelsOf, type Subject, waived } from "../swarm/Subjects.ts"

export interface Cell extends Load {
  readonly name: string
  readonly subject: Subject
  readonly fault: Fault
  readonly durability: DurabilityLevel
}

export interface Load {
  readonly nodes: number
  readonly hopMillis: number
  /** The writes in a second, at all nodes together, and the characters in the value of each. */
  readonly rate: number
  readonly characters: number
  /** The seconds of load before the fault, and those for which the fault lasts. */
  readonly secondsBefore: number
  readonly faultSeconds: number
}

/** A stall holds up the store if the strategy has one. The other faults strike the node with the busiest link. */
const faults = ["burst", "stall", "cut", "restart with a disk", "restart without a disk"] as const
export type Fault = (typeof faults)[number]

/** Few long values on short links. */
const near = (nodes: number, characters: number): Load => ({
  nodes,
  hopMillis: 5,
  rate: 5,
  characters,
  secondsBefore: 10,
  faultSeconds: 6
})

/** More and shorter values, on links with the longest hops that the promise covers. */
const far = (nodes: number, characters: number): Load => ({ ...near(nodes, characters), hopMillis: 100, rate: 15 })

/**
 * The values are so long that the busiest link needs about the lowest promised speed. The counter has no values, and
 * its batches keep its links far below that speed.
 */
const loads: { readonly [challenge: string]: ReadonlyArray<Load> } = {
  "3c": [near(5, 6_500), far(5, 1_900)],
  "3e": [near(5, 6_000), far(9, 1_800)],
  "4": [near(5, 0), far(3, 0)],
  "5b": [near(5, 5_000), far(2, 1_700)],
  "5c": [near(3, 15_000), far(2, 3_400)],
  "6c": [near(3, 15_000), far(2, 3_400)],
  "lin-kv": [near(5, 5_000), far(3, 1_500)]
}

/** So many short values that each node misses thousands of items, and that the number of messages fills the links. */
const crowded: Load = { ...far(2, 0), rate: 500, secondsBefore: 1, faultSeconds: 14 }

const cellsOf = (id: string, load: Load, some: ReadonlyArray<Fault>): ReadonlyArray<Cell> => {
  const challenge = find(id)!
  const subject: Subject = { name: id, challenge, strategy: findStrategy(challenge)! }
  return some.flatMap((fault) => {
    const durability = fault === "restart with a disk" ? "synced" : "memory"
    const isExcepted = fault.startsWith("restart") && waived(subject, durability, ["restart"]).includes("availability")
    const name = `${id} with ${load.nodes} nodes and ${load.rate} writes a second, after a ${fault}`
    return levelsOf(subject).includes(durability) && !isExcepted ? [{ ...load, name, subject, fault, durability }] : []
  })
}

/** A strategy gets a disk only if it uses one, and Raft does not restart without its disk. */
export const cells: ReadonlyArray<Cell> = [
  ...Object.entries(loads).flatMap(([id, some]) => some.flatMap((load) => cellsOf(id, load, faults))),
  ...cellsOf("3c", crowded, ["cut"])
]
