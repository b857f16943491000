/** Draws when and where the faults of a hand strike. */
import { Array, type Random } from "effect"
import type { Fault } from "../../../../src/challenges/Promises.ts"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Intervention } from "../../../world/faults/Intervention.ts"
import type { Faults } from "../../../world/network/Fate.ts"
import * as Draw from "../../../world/time/Draw.ts"
import * as Hands from "./Hands.ts"
import type { Load } from "./Load.ts"
import { dependsOn, keepsData, type Subject } from "./Subjects.ts"

/** All faults end with the seconds of the load, except for the lasting one. */
export interface Trouble {
  readonly kinds: ReadonlyArray<Fault>
  readonly interventions: ReadonlyArray<Timed>
  readonly messages: Faults
  /** While the stores stall, their requests wait. */
  readonly stalls: ReadonlyArray<Span>
  readonly lasting: Lasting | undefined
  /** Whether the nodes have time to find each other before the run begins. */
  readonly isWarm: boolean
  /** Whether a node restarts without its data, and may show older data until it has caught up. */
  readonly forgets: boolean
  /** Whether a node takes acknowledged writes with it, as its durability allows. */
  readonly mayLoseWrites: boolean
}

export interface Span {
  readonly from: number
  readonly to: number
}

/** A fault that ends only after the load, if at all. */
export interface Lasting {
  readonly kind: (typeof Hands.lasting)[number]
  readonly from: number
  /** The nodes that cannot count on their peers, or on the store. */
  readonly nodes: ReadonlyArray<NodeId>
  readonly links: ReadonlyArray<Link>
}

/** One direction of a link between two nodes, or between a node and a store. */
type Link = readonly [src: string, dest: string]

type Timed = Extract<Intervention, { readonly seconds: number }>

interface Cluster {
  readonly nodes: ReadonlyArray<NodeId>
  readonly victim: NodeId
  readonly load: Load
}

/** Bugs hide where faults coincide. So most faults strike the victim, and many begin or end at one moment, the pivot. */
export const draw = (subject: Subject, hand: Hands.Hand, cluster: Cluster, random: Random.Random): Trouble => {
  const { faults: kinds, level } = hand
  const { load, nodes, victim } = cluster
  const isDurable = keepsData(subject, level)
  const anyTime = (share: number) => load.fillSeconds + timeBelow(random, share * (load.seconds - load.fillSeconds))
  const pivot = 1 + anyTime(0.25)
  const [before, after] = [
    { from: 0.25, to: pivot },
    { from: pivot, to: load.seconds }
  ]
  const spanFrom = (from: number) => ({
    from,
    to: Math.min(load.seconds, from + Draw.pick(random, [0.25, 0.25, 1, 2, 4]))
  })
  const spans = (max: number) => Array.makeBy(1 + Draw.integerBelow(random, max), () => spanFrom(anyTime(1)))

  const lasting = drawLasting(subject, hand, cluster, anyTime(0.75), random)
  const staying = lasting?.kind === "gone" ? Array.difference(nodes, lasting.nodes) : nodes
  const target = () => (staying.includes(victim) && Draw.chance(random, 0.7) ? victim : Draw.pick(random, staying))
  const [crashed, downtime] = [target(), spanFrom(pivot)]

  const partitions = (): ReadonlyArray<Timed> => {
    if (load.shape === "large" || load.shape === "moving") {
      return between(load.shape === "large" ? { ...before, to: load.seconds } : after, "cut", "heal", [victim])
    }
    if (kinds.includes("restart") && Draw.chance(random, 0.7)) {
      // The partition changes its shape, so a restarted node meets other peers than before.
      const peers = Draw.shuffle(random, Array.difference(nodes, [crashed]))
      return [...between(before, "cut", "heal", [peers[0]!]), ...between(after, "cut", "heal", [peers.at(-1)!])]
    }
    return spans(3).flatMap((span) => {
      const [what, count] = Draw.pick(random, cuts)
      return between(span, what, "heal", Array.union([target()], Draw.shuffle(random, nodes)).slice(0, count))
    })
  }
  const clocks = (): ReadonlyArray<Timed> =>
    Draw.pick(random, [
      spans(3).flatMap((span) => skew(span, target(), Draw.pick(random, [-10_000, -500, 500, 10_000]), random)),
      skew(before, target(), 10_000, random),
      // A machine without a battery has the same time at every start.
      skew(
        { from: downtime.to, to: load.seconds },
        crashed,
        -1000 * (downtime.to + (isWarm ? warmUpSeconds : 0)),
        random
      )
    ])
  const restarts = (): ReadonlyArray<Timed> => [
    ...between(downtime, "crash", "restart", [crashed]),
    // Without a disk, a second crash could take the last copy of anything.
    ...(isDurable ? spans(3).slice(1) : []).flatMap((span) =>
      (Draw.chance(random, 0.4) ? staying : [target()]).flatMap((node) => between(span, "crash", "restart", [node]))
    )
  ]
  const pauses = () => spans(2).flatMap((span) => between(span, "pause", "resume", [target()]))
  const disks = () =>
    spans(2).flatMap((span) => between(span, Draw.pick(random, ["fail-disk", "hang-disk"]), "mend-disk", [target()]))

  const isWarm = lasting !== undefined || (kinds.length > 0 && Draw.chance(random, 0.5))
  const ifDealt = <A>(kind: Fault, make: () => ReadonlyArray<A>) => (kinds.includes(kind) ? make() : [])
  const probability = (kind: Fault) => (kinds.includes(kind) ? Draw.pick(random, [0.05, 0.3]) : 0)
  const forgets = kinds.includes("restart") && !isDurable && level !== "replicated"
  const hasOneCopy = level !== "replicated" && !dependsOn(subject, "a majority") && !subject.strategy.survivesCrash
  return {
    kinds,
    interventions: [
      ...ifDealt("partition", partitions),
      ...ifDealt("clock", clocks),
      ...ifDealt("restart", restarts),
      ...ifDealt("pause", pauses),
      ...ifDealt("disk", disks)
    ].toSorted((one, other) => one.seconds - other.seconds),
    messages: { loss: probability("loss"), duplicate: probability("duplicate"), reorder: probability("reorder") },
    stalls: ifDealt("stall", () => spans(2)),
    lasting,
    isWarm,
    forgets,
    mayLoseWrites: hasOneCopy && (forgets || lasting?.kind === "gone")
  }
}

export const warmUpSeconds = 2

/** A time in seconds that prints briefly, and adds up exactly. */
export const timeBelow = (random: Random.Random, seconds: number): number =>
  Draw.integerBelow(random, 64 * seconds) / 64

/** All links of a node, one link, or one direction of a link. */
const cuts = [
  ["cut", 1],
  ["cut", 1],
  ["cut", 2],
  ["drop", 2]
] as const

const drawLasting = (
  subject: Subject,
  { faults }: Hands.Hand,
  { nodes, victim }: Cluster,
  from: number,
  random: Random.Random
): Lasting | undefined => {
  const kind = Hands.lasting.find((fault) => faults.includes(fault))
  const others = Draw.shuffle(random, Array.difference(nodes, [victim]))
  const [mute, deaf] = [Array.cartesian([victim], others), Array.cartesian(others, [victim])]
  switch (kind) {
    case undefined:
      return undefined
    case "cut":
      return { kind, from, nodes: [victim], links: [...mute, ...deaf] }
    case "oneWay": {
      const link = Draw.pick(random, [...mute, ...deaf])
      return Draw.chance(random, 0.3)
        ? { kind, from, nodes: link, links: [link] }
        : { kind, from, nodes: [victim], links: Draw.pick(random, [mute, deaf]) }
    }
    case "gone":
      // The final reads have to be answered.
      return { kind, from, nodes: [dependsOn(subject, "the first node") ? nodes.at(-1)! : victim], links: [] }
    case "storeCut": {
      const struck = [victim, ...others.slice(0, Draw.integerBelow(random, others.length))]
      const links = Draw.pick<ReadonlyArray<Link>>(random, [
        Array.cartesian(struck, stores),
        Array.cartesian(stores, struck)
      ])
      return { kind, from, nodes: struck, links }
    }
  }
}

const stores = ["lin-kv", "seq-kv", "lww-kv"]

type What = Exclude<Timed["what"], "skew">

const between = ({ from, to }: Span, begin: What, end: What, nodes: ReadonlyArray<NodeId>): ReadonlyArray<Timed> => [
  { what: begin, seconds: from, nodes },
  { what: end, seconds: to, nodes }
]

const skew = ({ from, to }: Span, node: NodeId, aheadMillis: number, random: Random.Random): ReadonlyArray<Timed> => [
  { what: "skew", seconds: from, nodes: [node], aheadMillis, driftPpm: Draw.pick(random, [-20_000, 0, 20_000]) },
  { what: "correct", seconds: to, nodes: [node] }
]
