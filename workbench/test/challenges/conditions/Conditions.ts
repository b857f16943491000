/** The conditions of one run, all drawn from its seed: the cluster, its machines, the load and the trouble. */
import type { Random } from "effect"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Sizes } from "../../../../src/services/shared/NodeLimits.ts"
import type { DurabilityLevel } from "../../../../src/services/storage/Durability.ts"
import { usesDurability } from "../../../plan/Challenges.ts"
import { nodeIds } from "../../../run/TestOptions.ts"
import type { Distribution } from "../../../world/network/Fate.ts"
import * as Draw from "../../../world/time/Draw.ts"
import { smallLimits } from "./smallLimits.ts"
import type { Subject } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"

export interface Conditions {
  readonly nodes: ReadonlyArray<NodeId>
  readonly durability: DurabilityLevel
  readonly latencyMillis: number
  readonly distribution: Distribution
  readonly fibers: "fifo" | "random"
  readonly speeds: Speeds
  readonly load: Load
  readonly bursts: ReadonlyArray<Burst>
  readonly trouble: Trouble.Trouble
  readonly limits: Sizes
}

/** In characters a second. They hold for the whole run, and are enough for the ordinary load. */
export interface Speeds {
  readonly link: number
  readonly stdout: number
  readonly disk: number
  readonly syncMillis: number
}

/** The ordinary load, which goes on after the trouble. */
export interface Load {
  readonly rate: number
  /** The seconds during which there are faults and bursts. */
  readonly seconds: number
  /** The mean length of a value. */
  readonly characters: number
  /** The share of the workload's reads that is sent. */
  readonly reads: number
  /** The keys in use, and the writes after which another key replaces one. */
  readonly keys: number
  readonly writesPerKey: number
  /** The one node that all clients ask, or else they ask all. */
  readonly at: NodeId | undefined
}

/** Many requests at once, to one node. */
export interface Burst {
  readonly seconds: number
  readonly at: NodeId
  readonly requests: number
  readonly characters: number
}

export const draw = (subject: Subject, random: Random.Random): Conditions => {
  const { challenge, claims, strategy } = subject
  const kind = Draw.pick(random, kinds)
  const isOfficial = kind === "official"
  const nodes = nodeIds(
    challenge.flags.nodeCount === 1
      ? 1
      : Draw.pick(random, [1, 2, 2, 2, 2, 3, 3, 3, 3, 3, 4, claims.needsMajority ? 5 : 6])
  )
  const levels = [
    "memory",
    "memory",
    "synced",
    "synced",
    "synced",
    ...(nodes.length > 1 ? (["replicated"] as const) : [])
  ] as const
  const durability = usesDurability(strategy) ? Draw.pick(random, levels) : "memory"
  const latencies = claims.races ? [0, 2, 5] : [0, 5, 20, 50, 100]
  const latencyMillis = isOfficial ? (challenge.flags.latency ?? 0) : Draw.pick(random, latencies)
  // Our timeouts are made for hops of up to about 100 ms.
  const distribution = latencyMillis > 20 ? "constant" : Draw.pick(random, ["constant", "uniform", "exponential"])
  const small = smallLimits(random, { fullQueues: isOfficial })
  // A design that sends its whole state to every peer needs room for one such message for each of them.
  const limits = claims.isFrugal ? small : { ...small, blockedMessages: Math.max(small.blockedMessages, nodes.length) }

  /** A strategy with one batch under way moves this many characters a second. */
  const batched = limits.messageCharacters / (Math.max(20, 2 * latencyMillis, claims.periodMillis) / 1000)
  const load = isOfficial ? officialLoad(subject) : drawLoad(random, nodes, batched)
  const speeds = isOfficial || !claims.isFrugal ? unlimited : drawSpeeds(random, nodes, load)
  const capacity = Math.min(batched, speeds.link / 2, speeds.disk / 2, speeds.stdout / nodes.length / 2)
  const burstCount =
    kind === "bursts" || (kind === "faults" && Draw.chance(random, 0.5)) ? Draw.pick(random, [1, 2]) : 0
  return {
    nodes,
    durability,
    latencyMillis,
    distribution,
    fibers: Draw.pick(random, ["fifo", "fifo", "random"]),
    speeds,
    load,
    bursts: Array.from({ length: burstCount }, () => drawBurst(random, nodes, load, capacity / burstCount)),
    trouble: kind === "faults" ? Trouble.draw(subject, { nodes, durability, load }, random) : Trouble.none,
    limits
  }
}

/** An `official` run has the rate and the latency of its challenge. Like a `calm` one, it has neither faults nor bursts. */
const kinds = [
  "official",
  "calm",
  "bursts",
  "bursts",
  "faults",
  "faults",
  "faults",
  "faults",
  "faults",
  "faults"
] as const

const officialLoad = ({ challenge }: Subject): Load => {
  const rate = challenge.flags.rate ?? 5
  return { rate, seconds: Math.min(4, 300 / rate), characters: 0, reads: 1, keys: 10, writesPerKey: 16, at: undefined }
}

const drawLoad = (random: Random.Random, nodes: ReadonlyArray<NodeId>, batched: number): Load => {
  // A producer only writes, and always to the same key.
  const isProducer = Draw.chance(random, 0.25)
  const rate = isProducer ? 40 : Draw.pick(random, [10, 10, 20, 30])
  return {
    rate,
    seconds: Draw.pick(random, [2, 3, 4, 6]),
    characters: Math.round((Draw.pick(random, [0, 0.05, 0.25]) * batched) / rate),
    reads: isProducer ? 0 : 1,
    keys: isProducer ? 1 : Draw.pick(random, [2, 3, 10]),
    writesPerKey: isProducer ? 1_000 : Draw.pick(random, [1, 16, 16]),
    at: Draw.chance(random, 0.3) ? Draw.pick(random, nodes) : undefined
  }
}

const unlimited: Speeds = { link: Infinity, stdout: Infinity, disk: Infinity, syncMillis: 0 }

const drawSpeeds = (random: Random.Random, nodes: ReadonlyArray<NodeId>, { characters, rate }: Load): Speeds => {
  // A request has several values and causes several messages, and an idle node sends heartbeats.
  const needed = rate * (4 * characters + 600) + 4_000
  const speed = () => needed * Draw.pick(random, [2, 6, Infinity, Infinity])
  return { link: speed(), stdout: nodes.length * speed(), disk: speed(), syncMillis: Draw.pick(random, [0, 0, 5, 30]) }
}

/** The values of a burst are up to two seconds' work. In a burst of few requests, each is longer than a message. */
const drawBurst = (random: Random.Random, nodes: ReadonlyArray<NodeId>, load: Load, capacity: number): Burst => {
  const requests = Draw.pick(random, [6, 30, 60, 120])
  const volume = Math.min(2 * capacity, 200_000) * Draw.pick(random, [0.1, 1, 1])
  return {
    seconds: Trouble.timeBelow(random, load.seconds),
    at: Draw.pick(random, nodes),
    requests,
    characters: Math.round(volume / requests)
  }
}

/** Whether a run has neither faults nor bursts. */
export const isCalm = ({ bursts, trouble }: Conditions): boolean => bursts.length === 0 && trouble === Trouble.none
