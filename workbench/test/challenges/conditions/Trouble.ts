/** Draws the faults of a run. Each run has only some kinds of fault, so that no kind always hides another. */
import type { Random } from "effect"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { DurabilityLevel } from "../../../../src/services/storage/Durability.ts"
import type { Intervention } from "../../../world/faults/Intervention.ts"
import type { Faults } from "../../../world/network/Fate.ts"
import { reliable } from "../../../world/network/Network.ts"
import * as Draw from "../../../world/time/Draw.ts"
import type { Fault, Subject } from "./Subjects.ts"

/** All faults end with the seconds of the load, except for the absence. */
export interface Trouble {
  readonly kinds: ReadonlyArray<Fault>
  readonly interventions: ReadonlyArray<Intervention>
  readonly messages: Faults
  /** While the stores stall, their requests wait. */
  readonly stalls: ReadonlyArray<Span>
  /** A node that is `cut` off returns only after the others have had to recover without it. */
  readonly absence: { readonly how: "cut" | "gone"; readonly node: NodeId; readonly seconds: number } | undefined
  /** Whether a node restarts without its data, and so shows older data until it has caught up. */
  readonly forgets: boolean
  /** Whether a node takes acknowledged writes with it, as its durability allows. */
  readonly mayLoseWrites: boolean
}

export interface Span {
  readonly from: number
  readonly to: number
}

export const none: Trouble = {
  kinds: [],
  interventions: [],
  messages: reliable,
  stalls: [],
  absence: undefined,
  forgets: false,
  mayLoseWrites: false
}

interface Cluster {
  readonly nodes: ReadonlyArray<NodeId>
  readonly durability: DurabilityLevel
  readonly load: { readonly seconds: number; readonly at: NodeId | undefined }
}

export const draw = (subject: Subject, cluster: Cluster, random: Random.Random): Trouble => {
  const { claims, strategy } = subject
  const { durability, load, nodes } = cluster
  const isDurable = durability === "synced" || strategy.survivesCrash === true
  const drawn = claims.faults.filter((kind) => Draw.chance(random, kind === "crash" ? 0.6 : 0.35))
  const mayForget = claims.forgetsBeside !== undefined && nodes.length > 1
  const forgets = drawn.includes("crash") && !isDurable && mayForget
  const kinds = drawn.filter((kind) =>
    kind === "crash" ? isDurable || forgets : !forgets || claims.forgetsBeside!.includes(kind)
  )
  const absence = forgets ? undefined : drawAbsence(subject, cluster, random)

  const spans = (kind: Fault, most: number): ReadonlyArray<Span> =>
    Array.from({ length: kinds.includes(kind) ? 1 + Draw.integerBelow(random, most) : 0 }, () => {
      const from = timeBelow(random, load.seconds)
      return { from, to: Math.min(load.seconds, from + Draw.pick(random, [0.25, 1, 2, 4])) }
    })
  const anyNode = () => [Draw.pick(random, nodes)]
  const staying = nodes.filter((node) => absence?.how !== "gone" || node !== absence.node)
  const probability = (kind: Fault) => (kinds.includes(kind) ? Draw.pick(random, [0.05, 0.3]) : 0)
  const interventions = [
    ...spans("partition", nodes.length > 1 ? 3 : 1).flatMap((span) => {
      const [what, count] = Draw.pick(random, partitions)
      return nodes.length > 1 ? between(span, what, "heal", Draw.shuffle(random, nodes).slice(0, count)) : []
    }),
    ...spans("pause", 2).flatMap((span) => between(span, "pause", "resume", [Draw.pick(random, staying)])),
    // Without a disk, a second crash could take the last copy of anything.
    ...spans("crash", forgets ? 1 : 3).flatMap((span) => {
      const struck = isDurable && Draw.chance(random, 0.2) ? staying : [Draw.pick(random, staying)]
      return struck.flatMap((node) => between(span, "crash", "restart", [node]))
    }),
    ...spans("disk", 2).flatMap((span) =>
      between(span, Draw.pick(random, ["fail-disk", "hang-disk"]), "mend-disk", anyNode())
    ),
    ...spans("clock", 3).flatMap((span) => skew(span, Draw.pick(random, nodes), random))
  ]
  const isOnlyCopy = absence?.how === "gone" && !claims.needsMajority && strategy.survivesCrash !== true
  return {
    kinds,
    interventions: interventions.toSorted((one, other) => one.seconds - other.seconds),
    messages: { loss: probability("loss"), duplicate: probability("duplicate"), reorder: probability("reorder") },
    stalls: spans("stall", 2),
    absence,
    forgets,
    mayLoseWrites: (forgets || isOnlyCopy) && durability !== "replicated"
  }
}

/** A time in seconds that prints briefly, and adds up exactly. */
export const timeBelow = (random: Random.Random, seconds: number): number =>
  Draw.integerBelow(random, 64 * seconds) / 64

/** All links of a node, one link, or one direction of a link. */
const partitions = [
  ["cut", 1],
  ["cut", 1],
  ["cut", 2],
  ["drop", 2]
] as const

const drawAbsence = ({ claims }: Subject, cluster: Cluster, random: Random.Random): Trouble["absence"] => {
  const { durability, load, nodes } = cluster
  const needed = claims.needsMajority || durability === "replicated" ? 3 : 2
  if (claims.absences.length === 0 || nodes.length < needed || Draw.chance(random, 0.65)) {
    return undefined
  }
  const others = nodes.filter((node) => node !== load.at)
  return {
    how: Draw.pick(random, claims.absences),
    node: Draw.pick(random, others),
    seconds: timeBelow(random, load.seconds)
  }
}

type Timed = Extract<Intervention, { readonly seconds: number }>
type What = Exclude<Timed["what"], "skew">

const between = ({ from, to }: Span, begin: What, end: What, nodes: ReadonlyArray<NodeId>): ReadonlyArray<Timed> => [
  { what: begin, seconds: from, nodes },
  { what: end, seconds: to, nodes }
]

const skew = ({ from, to }: Span, node: NodeId, random: Random.Random): ReadonlyArray<Timed> => {
  const aheadMillis = Draw.pick(random, [-10_000, -500, 500, 10_000])
  return [
    { what: "skew", seconds: from, nodes: [node], aheadMillis, driftPpm: Draw.pick(random, [-20_000, 0, 20_000]) },
    { what: "correct", seconds: to, nodes: [node] }
  ]
}
