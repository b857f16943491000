/** Draws the ordinary load of a run, which goes on after the trouble. */
import type { Random } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Sizes } from "./smallLimits.ts"
import * as Draw from "../../world/time/Draw.ts"
import type { Profile, Shape } from "./Profiles.ts"
import type { Subject } from "./Subjects.ts"

export interface Load {
  readonly shape: Shape
  readonly rate: number
  /** Bursts and passing faults begin after `fillSeconds`, and are over after `seconds`. */
  readonly fillSeconds: number
  readonly seconds: number
  /** In place of the ordinary load during `fillSeconds`, one client sends runs of writes, one write after another. */
  readonly fill?: ReadonlyArray<{ readonly seconds: number; readonly writes: number }>
  /** The mean length of a value. */
  readonly characters: number
  /** The share of the workload's reads that is sent. */
  readonly reads: number
  /** The keys in use, and the writes after which another key replaces one. */
  readonly keys: number
  readonly writesPerKey: number
  /** The nodes that clients ask, before `seconds` and afterwards. */
  readonly at: readonly [before: ReadonlyArray<NodeId>, after: ReadonlyArray<NodeId>]
}

export interface Cluster {
  readonly nodes: ReadonlyArray<NodeId>
  /** The smaller part of a lasting partition. Its first node is the victim, which most faults strike. */
  readonly side: ReadonlyArray<NodeId>
  readonly latencyMillis: number
  readonly limits: Sizes
  /** A strategy with one batch under way moves this many characters a second. */
  readonly batched: number
}

export const draw = (
  { challenge }: Subject,
  { faults, shape }: Profile,
  cluster: Cluster,
  random: Random.Random
): Load => {
  const { batched, latencyMillis, limits, nodes, side } = cluster
  const victim = side[0]!
  // A producer only writes, and always to the same key.
  const isProducer = Draw.chance(random, 0.2)
  const rate = isProducer ? 40 : Draw.pick(random, [10, 10, 20, 30])
  const asked = Draw.shuffle(random, nodes).slice(0, Draw.pick(random, [1, 2, Infinity, Infinity, Infinity]))
  // The guarantees assume room for twice the ordinary load, and a value's key and id take about 60 characters.
  const maxCharacters = Math.max(0, batched / rate / 2 - 60)
  const steady: Load = {
    shape,
    rate,
    fillSeconds: 0,
    // A message gets the time to be late, and a restarted node to give up on a silent peer and to restart again.
    seconds: faults.includes("reorder")
      ? 6
      : Draw.pick(random, faults.includes("restart") ? [faults.includes("partition") ? 6 : 3, 6] : [2, 2, 3, 4]),
    characters: Math.round(Math.min((Draw.pick(random, [0, 0.05, 0.25]) * batched) / rate, maxCharacters)),
    reads: isProducer ? 0 : 1,
    keys: isProducer ? 1 : Draw.pick(random, [2, 3, 10]),
    writesPerKey: isProducer ? 1_000 : Draw.pick(random, [1, 16, 16]),
    at: [asked, asked]
  }
  const everywhere: Load = { ...steady, keys: 10, at: [nodes, nodes] }
  switch (shape) {
    case "steady":
    case "bursts":
      return steady
    case "official": {
      const { rate = 5 } = challenge.flags
      return { ...everywhere, rate, seconds: Math.min(4, 300 / rate), characters: 0, reads: 1, writesPerKey: 16 }
    }
    // A short and cheap load, in which a planted mistake is sure to matter.
    case "plain":
      return { ...everywhere, rate: 15, seconds: 3, characters: 0, reads: 1, keys: 2, writesPerKey: 1_000 }
    // No later request makes up for a message that was lost.
    case "trickle":
      return { ...steady, rate: 0.3, seconds: 6, reads: 0.25 }
    // Nearly all requests are those of `Visits.ts`, which follow directly on a restart or a heal.
    case "idle":
      return { ...steady, rate: 0.3, seconds: 6, keys: 1, writesPerKey: 1_000, characters: 0 }
    // The clients leave the victim with its last writes, and keep the other nodes busy.
    case "moving":
      return {
        ...steady,
        rate: 10,
        writesPerKey: 1,
        at: [[victim], nodes.length > 1 ? nodes.filter((node) => node !== victim) : nodes]
      }
    // The clients rush to a node just before its crash and just after its restart, and go on with the same keys.
    case "returning":
      return {
        ...everywhere,
        rate: 30,
        characters: 0,
        reads: Draw.pick(random, [1, 0.1, 0.1]),
        keys: 4,
        writesPerKey: 1_000
      }
    // The state has the size of several messages before the faults begin.
    case "large":
      return { ...everywhere, rate: 15, fillSeconds: 8, seconds: 10, characters: 800, reads: 0, writesPerKey: 1 }
    // Only a few nodes of a large cluster have clients, on both sides of its partition.
    case "wide": {
      const some = [...side.slice(0, 2), ...Draw.shuffle(random, nodes).slice(0, 2)]
      return { ...steady, rate: Draw.pick(random, [2, 5]), seconds: 3, characters: 0, at: [some, some] }
    }
    // One log or journal has just filled a block or reached a checkpoint when the faults begin.
    case "boundary": {
      const size =
        faults.includes("diskFull") || challenge.workload !== "kafka" ? limits.journalRecords : limits.blockSegments
      const [writes, lastWrites] = [size * Draw.pick(random, [1, 1, 2]) - 1, Draw.pick(random, [1, 2, 3])]
      // A write takes up to six hops, and usually four. The nodes may also get the time to merge the block.
      const lastAt = Math.ceil((writes * (6 * latencyMillis + 10)) / 1000)
      const fillSeconds = lastAt + (lastWrites * (4 * latencyMillis + 10)) / 1000 + Draw.pick(random, [0, 0, 3])
      const some = Draw.shuffle(random, nodes).slice(0, Draw.pick(random, [1, 1, Infinity]))
      return {
        ...steady,
        rate: Draw.pick(random, [2, 10]),
        characters: Draw.pick(random, [0, 0, 2_000]),
        keys: 1,
        writesPerKey: 1_000,
        at: [some, some],
        fill: [
          { seconds: 0, writes },
          { seconds: lastAt, writes: lastWrites }
        ],
        fillSeconds,
        seconds: Math.ceil(fillSeconds) + 3
      }
    }
    // All nodes write to one log.
    case "contended":
      return { ...everywhere, rate: 25, seconds: 12, characters: 0, reads: 0, keys: 1, writesPerKey: 1_000 }
    // A request takes up to half a second to cross a link.
    case "long":
      return { ...everywhere, rate: 0.5, seconds: 16, characters: 100_000, reads: 0, writesPerKey: 1 }
  }
}
