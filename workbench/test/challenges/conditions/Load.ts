/** Draws the ordinary load of a run, which goes on after the trouble. */
import type { Random } from "effect"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Draw from "../../../world/time/Draw.ts"
import type { Hand, Shape } from "./Hands.ts"
import type { Subject } from "./Subjects.ts"

export interface Load {
  readonly shape: Shape
  readonly rate: number
  /** Bursts and passing faults begin after `fillSeconds`, and are over after `seconds`. */
  readonly fillSeconds: number
  readonly seconds: number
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
  /** The node that most faults strike. */
  readonly victim: NodeId
  /** A strategy with one batch under way moves this many characters a second. */
  readonly batched: number
}

export const draw = (
  { challenge }: Subject,
  { faults, shape }: Hand,
  cluster: Cluster,
  random: Random.Random
): Load => {
  const { batched, nodes, victim } = cluster
  // A producer only writes, and always to the same key.
  const isProducer = Draw.chance(random, 0.2)
  const rate = isProducer ? 40 : Draw.pick(random, [10, 10, 20, 30])
  const asked = Draw.shuffle(random, nodes).slice(0, Draw.pick(random, [1, 2, Infinity, Infinity, Infinity]))
  const steady: Load = {
    shape,
    rate,
    fillSeconds: 0,
    // A restarted node gets the time to give up on a silent peer.
    seconds: faults.includes("restart") && faults.includes("partition") ? 6 : Draw.pick(random, [2, 2, 3, 4]),
    characters: Math.round((Draw.pick(random, [0, 0.05, 0.25]) * batched) / rate),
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
    // No later request makes up for a message that was lost.
    case "trickle":
      return { ...steady, rate: 0.3, seconds: 6, reads: 0.25 }
    // The clients leave the victim with its last writes, and keep the other nodes busy.
    case "moving":
      return {
        ...steady,
        rate: 10,
        writesPerKey: 1,
        at: [[victim], nodes.length > 1 ? nodes.filter((node) => node !== victim) : nodes]
      }
    // The clients rush back to a restarted node, and go on with the same keys.
    case "returning":
      return { ...everywhere, rate: 30, characters: 0, reads: 1, keys: 4, writesPerKey: 1_000 }
    // The state has the size of several messages before the faults begin.
    case "large":
      return { ...everywhere, rate: 15, fillSeconds: 8, seconds: 10, characters: 800, reads: 0, writesPerKey: 1 }
    // A request takes up to half a second to cross a link.
    case "long":
      return { ...everywhere, rate: 0.5, seconds: 16, characters: 100_000, reads: 0, writesPerKey: 1 }
  }
}
