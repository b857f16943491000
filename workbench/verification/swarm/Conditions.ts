/**
 * The conditions of one run, all drawn from its seed: the cluster, its machines, the load and the trouble.
 *
 * Runs with tiny values and fast links reach no limit. So the seed also draws the speeds of links, stdout and disks,
 * from twice a generous estimate of the load. It draws values of up to several messages, a state that is already large
 * or just past a block or a checkpoint, and clients that leave a node, rush back to it, or all write to one log.
 */
import type { Random } from "effect"
import { rendezvous } from "../../../src/challenges/5-log/Ownership.ts"
import type { Fault } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Sizes } from "../../../src/services/shared/NodeLimits.ts"
import type { DurabilityLevel } from "../../../src/services/storage/Durability.ts"
import { nodeIds } from "../../run/TestOptions.ts"
import type { Distribution } from "../../world/network/Fate.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Profiles from "./Profiles.ts"
import * as Load from "./Load.ts"
import { smallLimits } from "./smallLimits.ts"
import { hasLeader, isFrugal, keepsData, type Subject } from "./Subjects.ts"
import * as Trouble from "./Trouble.ts"

export interface Conditions {
  readonly nodes: ReadonlyArray<NodeId>
  readonly durability: DurabilityLevel
  readonly latencyMillis: number
  readonly distribution: Distribution
  readonly fibers: "fifo" | "random"
  readonly speeds: Speeds
  readonly load: Load.Load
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

/** Many requests at once, to one node. */
export interface Burst {
  readonly seconds: number
  readonly at: NodeId
  readonly requests: number
  readonly characters: number
}

export const draw = (subject: Subject, profile: Profiles.Profile, random: Random.Random): Conditions => {
  const { shape } = profile
  const nodes = nodeIds(drawNodeCount(subject, profile, random))
  // Many designs give the first node a role of its own. The log that a `boundary` load fills has the key 0.
  const victim = Draw.chance(random, 0.5)
    ? nodes[0]!
    : shape === "boundary"
      ? rendezvous(nodes)("0")
      : Draw.pick(random, nodes)
  const sideSize = shape === "wide" ? Draw.pick(random, [1, 2, 2, 3, nodes.length / 2]) : Draw.pick(random, [1, 1, 2])
  const others = Draw.shuffle(random, nodes).filter((node) => node !== victim)
  const side = [victim, ...others].slice(0, Math.max(1, Math.min(sideSize, nodes.length / 2)))
  const latencyMillis = drawLatency(subject, shape, random)
  // Our timeouts are made for hops of up to about 100 ms.
  const distribution = latencyMillis > 20 ? "constant" : Draw.pick(random, ["constant", "uniform", "exponential"])
  const small = smallLimits(random, shape)
  // A design that sends its whole state to every peer needs room for one such message for each of them.
  const limits = isFrugal(subject)
    ? small
    : { ...small, blockedMessages: Math.max(small.blockedMessages, nodes.length) }

  const batchMillis = Math.max(20, 2 * latencyMillis, subject.strategy.assumes?.batchMillis ?? 0)
  const batched = limits.messageCharacters / (batchMillis / 1000)
  const drawn = Load.draw(subject, profile, { nodes, side, batched, latencyMillis, limits }, random)
  const speeds = isFrugal(subject) ? drawSpeeds(subject, random, nodes, drawn) : unlimited
  // On a slow disk, a batch may wait for the sync in progress and then for its own, so fewer characters fit.
  const isDiskSlow = profile.level === "synced" && speeds.syncMillis === maxSyncMillis
  const share = isDiskSlow ? Math.min(1, batchMillis / (2 * maxSyncMillis)) : 1
  const load = { ...drawn, characters: Math.round(share * drawn.characters) }
  const capacity = Math.min(share * batched, speeds.link / 2, speeds.disk / 2, speeds.stdout / nodes.length / 2)
  const burstCount = shape === "bursts" ? Draw.pick(random, [1, 2]) : 0
  const trouble = Trouble.draw(profile, { nodes, side, load, latencyMillis }, random)
  const rushes = trouble.interventions.flatMap(({ nodes: [at], seconds, what }) => {
    const rush = what === "crash" ? { seconds: seconds - 0.06, requests: 30 } : { seconds, requests: 6 }
    return shape === "returning" && ["crash", "restart"].includes(what) ? [{ ...rush, at: at!, characters: 0 }] : []
  })
  return {
    nodes,
    durability: profile.level,
    latencyMillis,
    distribution,
    fibers: !["large", "trickle", "wide", "plain"].includes(shape) && Draw.chance(random, 0.3) ? "random" : "fifo",
    speeds,
    load,
    bursts: Array.from({ length: burstCount }, () => drawBurst(random, nodes, load, capacity / burstCount)).concat(
      rushes
    ),
    trouble,
    // A burst may fill the queues. Under a lasting fault, the ordinary load would fill them too, and keep them full.
    limits: shape === "bursts" && trouble.lasting.length === 0 ? limits : withRoomToWait(limits, load)
  }
}

/**
 * Requests wait while a starting node looks for its peers, or while a slow disk stores the backlog of a fault. Small
 * limits have to hold twice the ordinary load for the four seconds that a request may wait, as the real limits do.
 */
const withRoomToWait = (limits: Sizes, load: Load.Load): Sizes => ({
  ...limits,
  waitingRequests: Math.max(limits.waitingRequests, 2 * 4 * load.rate),
  waitingCharacters: Math.max(limits.waitingCharacters, 2 * 4 * charactersPerSecond(load))
})

/** A request has several values and causes several messages, and an idle node sends heartbeats. */
const charactersPerSecond = ({ characters, rate }: Load.Load): number => rate * (4 * characters + 600) + 4_000

/** Enough nodes for each fault of the profile to strike, and for the others to go on beside the lasting faults. */
const drawNodeCount = (subject: Subject, { faults, level, shape }: Profiles.Profile, random: Random.Random): number => {
  if (subject.challenge.flags.nodeCount === 1) {
    return 1
  }
  if (["moving", "returning", "large", "boundary", "plain"].includes(shape)) {
    // Two nodes go on without the victim.
    return 3
  }
  if (shape === "wide") {
    // Many of the other designs send their whole state, or every value, on every link.
    return isFrugal(subject) ? Draw.pick(random, [7, 10, 16, 25]) : 7
  }
  if (shape === "contended") {
    return 5
  }
  const lastingCount = Profiles.lasting.filter((fault) => faults.includes(fault)).length
  const fitsOneNode = (fault: Fault) =>
    ["pause", "clockSkew", "diskFailure", "storeStall", "staleRead"].includes(fault) ||
    (fault === "restart" && keepsData(subject, level))
  const needsOthers = lastingCount > 0 && (hasLeader(subject) || level === "replicated" || faults.includes("restart"))
  const min = needsOthers || lastingCount > 1 ? 3 : level !== "replicated" && faults.every(fitsOneNode) ? 1 : 2
  const counts = lastingCount > 1 ? [3, 3, 4, 5] : [1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, hasLeader(subject) ? 5 : 6]
  return Math.max(min, Draw.pick(random, counts))
}

const drawLatency = (subject: Subject, shape: Profiles.Shape, random: Random.Random): number => {
  if (shape === "official") {
    return subject.challenge.flags.latency ?? 0
  }
  // The time to fetch a state, or to win a race, is a number of round trips.
  if (shape === "large" || shape === "contended") {
    return 100
  }
  const usual = shape === "returning" ? [20, 100, 100] : [0, 5, 20, 50, 100]
  return Draw.pick(random, subject.strategy.assumes?.nearbyStore ? [0, 2, 5] : usual)
}

/** The longest sync for which the manual promises its times of recovery. */
export const maxSyncMillis = 100

const unlimited: Speeds = { link: Infinity, stdout: Infinity, disk: Infinity, syncMillis: 0 }

const drawSpeeds = (
  { challenge }: Subject,
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  load: Load.Load
): Speeds => {
  const { characters, shape } = load
  if (shape !== "steady" && shape !== "bursts") {
    // A value has up to twice the mean length, and a compare-and-set has two values.
    const longest = (challenge.workload === "lin-kv" ? 4 : 2) * characters
    return shape === "long" ? { ...unlimited, link: 2 * longest } : unlimited
  }
  const speed = () => charactersPerSecond(load) * Draw.pick(random, [2, 6, Infinity, Infinity])
  const throughputs = { link: speed(), stdout: nodes.length * speed(), disk: speed() }
  return { ...throughputs, syncMillis: Draw.pick(random, [0, maxSyncMillis, 5, 30]) }
}

/** The values of a burst are up to two seconds' work. In a burst of few requests, each is longer than a message. */
const drawBurst = (random: Random.Random, nodes: ReadonlyArray<NodeId>, load: Load.Load, capacity: number): Burst => {
  const requests = Draw.pick(random, [6, 30, 60, 120])
  const volume = Math.min(2 * capacity, 200_000) * Draw.pick(random, [0.1, 1, 1])
  return {
    seconds: Trouble.timeBelow(random, load.seconds),
    at: Draw.pick(random, nodes),
    requests,
    characters: Math.round(volume / requests)
  }
}
