/** Draws when and where the faults of a profile strike. */
import { Array, type Random } from "effect"
import type { Fault } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Intervention } from "../../world/faults/Intervention.ts"
import type { Faults } from "../../world/network/Fate.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Profiles from "./Profiles.ts"
import * as Lasting from "./Lasting.ts"
import type { Load } from "./Load.ts"

/** All faults end with the seconds of the load, except for the lasting faults. */
export interface Trouble {
  readonly kinds: ReadonlyArray<Fault>
  readonly interventions: ReadonlyArray<Timed>
  readonly messages: Faults
  /** The probability that a message between servers is seconds late. */
  readonly late: number
  /** While the stores stall, their requests wait. */
  readonly stalls: ReadonlyArray<Span>
  readonly fullDisks: ReadonlyArray<FullDisk>
  readonly lasting: ReadonlyArray<Lasting.Lasting>
  /**
   * A `warm` cluster has time to settle before the load begins, and a `cold` cluster has none. In a `troubled` cluster,
   * the faults that begin at second 0 are in force before the nodes start.
   */
  readonly beginning: "warm" | "cold" | "troubled"
}

export interface Span {
  readonly from: number
  readonly to: number
}

/** From this time on, the disk of a node has only this much free room, as a share of its files. */
export interface FullDisk {
  readonly node: NodeId
  readonly from: number
  readonly room: number
}

type Timed = Extract<Intervention, { readonly seconds: number }>

interface Cluster {
  readonly nodes: ReadonlyArray<NodeId>
  /** The smaller part of a lasting partition. Its first node is the victim. */
  readonly side: ReadonlyArray<NodeId>
  readonly load: Load
  readonly latencyMillis: number
}

/**
 * Bugs hide where faults coincide. So most faults strike the victim, and many begin or end near one moment, the pivot.
 */
export const draw = ({ faults: kinds }: Profiles.Profile, cluster: Cluster, random: Random.Random): Trouble => {
  const { latencyMillis, load, nodes, side } = cluster
  const victim = side[0]!
  const has = (...some: ReadonlyArray<Fault>) => some.some((kind) => kinds.includes(kind))
  const ifChosen = <A>(kind: Fault, make: () => ReadonlyArray<A>) => (has(kind) ? make() : [])
  const beginning =
    kinds.length === 0 ? "cold" : Draw.pick(random, load.fillSeconds > 0 ? (["warm"] as const) : beginnings)

  const anyTime = (share: number) => load.fillSeconds + timeBelow(random, share * (load.seconds - load.fillSeconds))
  /** A time within a few hops and a flush after another. */
  const soonAfter = (seconds: number) =>
    Math.min(load.seconds - 0.25, seconds + timeBelow(random, Draw.pick(random, [0, 0.125 + latencyMillis / 250])))
  const spanFrom = (from: number) => ({
    from,
    to: Math.min(load.seconds, from + Draw.pick(random, [0.25, 0.25, 1, 2, 4]))
  })
  const spans = (max: number) => Array.makeBy(1 + Draw.integerBelow(random, max), () => spanFrom(anyTime(1)))
  const pivot = load.shape === "boundary" ? load.fillSeconds : 1 + anyTime(0.25)
  const before = { from: beginning === "troubled" ? 0 : 0.25, to: pivot }
  const downtime = spanFrom(soonAfter(pivot))

  const crashed = Draw.chance(random, 0.7) ? victim : Draw.pick(random, nodes)
  const peers = Draw.shuffle(random, Array.difference(nodes, [crashed]))
  const lasting = Array.intersection(Profiles.lasting, kinds).map((kind, index): Lasting.Lasting => {
    // A node that restarts is not the node that stays down.
    const struck =
      has("restart") && (kind === "crashStop" || load.shape === "returning")
        ? peers.slice(0, 1)
        : index === 0 || load.shape === "boundary"
          ? side
          : [Draw.pick(random, nodes)]
    const times = has("restart")
      ? [anyTime(0.75), kind === "crashStop" ? soonAfter(downtime.to) : pivot]
      : [anyTime(0.75)]
    const isFromStart = beginning === "troubled" && (index === 0 || Draw.chance(random, 0.5))
    const from = isFromStart ? 0 : load.shape === "boundary" ? pivot : Draw.pick(random, times)
    return Object.assign(Lasting.draw(kind, nodes, struck, random), { from })
  })
  const staying = Array.difference(
    nodes,
    lasting.flatMap(({ down }) => down)
  )
  const target = () => (staying.includes(victim) && Draw.chance(random, 0.7) ? victim : Draw.pick(random, staying))

  const partitions = (): ReadonlyArray<Timed> => {
    if (load.shape === "large" || load.shape === "moving") {
      return between({ from: load.shape === "large" ? before.from : pivot, to: load.seconds }, "cut", "heal", [victim])
    }
    if (has("restart") && (has("clockSkew") || Draw.chance(random, 0.7))) {
      // The partition changes its shape before the crash or at the restart, so the node meets other peers each time.
      const [one, other] = [peers[0]!, peers.at(-1)!]
      const change = Draw.pick(random, [pivot, downtime.to])
      const holder = change === pivot ? one : other
      const last = Draw.pick(random, [
        [holder],
        [holder],
        [holder],
        [crashed],
        [one],
        [other],
        Array.dedupe([one, other])
      ])
      return [
        ...between({ ...before, to: change }, "cut", "heal", [one]),
        ...(change === pivot ? between({ from: pivot, to: downtime.to }, "cut", "heal", [other]) : []),
        ...between({ from: downtime.to, to: load.seconds }, "cut", "heal", last)
      ]
    }
    return spans(3).flatMap((span, index) => {
      const [what, count] = Draw.pick(random, cuts)
      const from = beginning === "troubled" && index === 0 ? 0 : span.from
      const struck = Array.union([target()], Draw.shuffle(random, nodes)).slice(0, count)
      return between({ ...span, from }, what, "heal", struck)
    })
  }
  const clocks = (): ReadonlyArray<Timed> =>
    Draw.pick(random, [
      spans(3).flatMap((span) => skew(span, target(), Draw.pick(random, [-10_000, -500, 500, 10_000]), random)),
      skew(has("restart") ? { ...before, to: downtime.to } : before, crashed, 10_000, random),
      skew({ from: downtime.to, to: load.seconds }, crashed, -10_000, random),
      skew({ from: downtime.to, to: load.seconds }, crashed, Draw.pick(random, [-60_000, -2_000]), random),
      // A machine without a battery has the same time at every start.
      skew(
        { from: downtime.to, to: load.seconds },
        crashed,
        -1000 * (downtime.to + (beginning === "warm" ? warmUpSeconds : 0)),
        random
      )
    ])
  const restarts = (): ReadonlyArray<Timed> => {
    // Only if nothing else is wrong is a node sure to have recovered by the time another node restarts.
    const isCalm = !has("partition", "loss", "reorder", "pause", ...Profiles.lasting) && load.shape === "steady"
    const nextNodes = ({ from }: Span) => {
      if (has("overlappingRestarts")) {
        return Draw.chance(random, 0.4) ? staying : [Draw.pick(random, staying)]
      }
      return [isCalm && from >= downtime.to + recoverySeconds ? Draw.pick(random, staying) : crashed]
    }
    const later = has("overlappingRestarts")
      ? [spanFrom(soonAfter(Draw.pick(random, [downtime.from, downtime.to]))), ...spans(2).slice(1)]
      : [soonAfter(downtime.to + 0.25), downtime.to + recoverySeconds + 0.5]
          .filter((from) => from > downtime.to && from < load.seconds && Draw.chance(random, 0.4))
          .slice(0, 1)
          .map(spanFrom)
    return [
      ...between(downtime, "crash", "restart", [crashed]),
      ...later.flatMap((span) => nextNodes(span).flatMap((node) => between(span, "crash", "restart", [node])))
    ]
  }
  const pauses = () => spans(2).flatMap((span) => between(span, "pause", "resume", [target()]))
  const disks = () =>
    spans(2).flatMap((span) => between(span, Draw.pick(random, ["fail-disk", "hang-disk"]), "mend-disk", [target()]))
  const probability = (kind: Fault) => (has(kind) ? Draw.pick(random, [0.05, 0.3]) : 0)

  return {
    kinds,
    interventions: [
      ...ifChosen("partition", partitions),
      ...ifChosen("clockSkew", clocks),
      ...ifChosen("restart", restarts),
      ...ifChosen("pause", pauses),
      ...ifChosen("diskFailure", disks)
    ].toSorted((one, other) => one.seconds - other.seconds),
    messages: { loss: probability("loss"), duplicate: probability("duplicate"), reorder: probability("reorder") },
    late: has("reorder") ? Draw.pick(random, [0.02, 0.1, 0.3]) : 0,
    stalls: ifChosen("storeStall", () => spans(2).toSorted((one, other) => one.from - other.from)),
    fullDisks: ifChosen("diskFull", () => [
      { node: crashed, from: pivot - 0.5, room: Draw.pick(random, [0, 0.1, 0.5, 1]) }
    ]),
    lasting,
    beginning
  }
}

/** The time from the first start of a warm cluster to its load. */
export const warmUpSeconds = 2.5

/** The time in which a node recovers from a restart, if nothing else is wrong. */
const recoverySeconds = 2

/** A time in seconds that prints briefly, and adds up exactly. */
export const timeBelow = (random: Random.Random, seconds: number): number =>
  Draw.integerBelow(random, 64 * seconds) / 64

const beginnings = ["warm", "warm", "cold", "troubled"] as const

/** All links of a node, one link, or one direction of a link. */
const cuts = [
  ["cut", 1],
  ["cut", 1],
  ["cut", 2],
  ["drop", 2]
] as const

type What = Exclude<Timed["what"], "skew">

const between = ({ from, to }: Span, begin: What, end: What, nodes: ReadonlyArray<NodeId>): ReadonlyArray<Timed> => [
  { what: begin, seconds: from, nodes },
  { what: end, seconds: to, nodes }
]

const skew = ({ from, to }: Span, node: NodeId, aheadMillis: number, random: Random.Random): ReadonlyArray<Timed> => [
  { what: "skew", seconds: from, nodes: [node], aheadMillis, driftPpm: Draw.pick(random, [-20_000, 0, 20_000]) },
  { what: "correct", seconds: to, nodes: [node] }
]
