/** The three ways in which the solutions use replication, each with the declaration of a strategy that does so. */
import { Schema } from "effect"
import * as OrderedTopics from "../../../src/challenges/5-log/OrderedTopics.ts"
import * as LamportFold from "../../../src/challenges/shared/LamportFold.ts"
import * as LamportOrder from "../../../src/challenges/shared/LamportOrder.ts"
import * as Ticks from "../../../src/challenges/shared/Ticks.ts"
import * as Topics from "../../../src/challenges/shared/Topics.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as CausalOrder from "../../../src/services/replication/CausalOrder.ts"
import type { Mergeable } from "../../../src/services/replication/Replicated.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"
import { type Subject, subjects } from "../swarm/Subjects.ts"
import type { Running } from "./TimedCluster.ts"

/** A replicated collection of numbers. */
export interface Design<State = any, Item = any> {
  readonly subject: Subject
  /** `causal`: a node shows a value only with its causes. `total`: a node shows new values only after all others. */
  readonly order: "none" | "causal" | "total"
  /** Whether the strategy sets the option `outputCommit`. */
  readonly outputCommit?: true
  fold(nodeIds: ReadonlyArray<NodeId>): Mergeable<State, Item, any>
  /** The item that writes a value. Undefined if the node would make its client wait. */
  itemOf(value: number, node: Running<State, Item>, nodeIds: ReadonlyArray<NodeId>): Item | undefined
  shown(node: Running<State, Item>, nodeIds: ReadonlyArray<NodeId>): Values
  /** The value in an element of a snapshot, if that value has a position which no other value may have. */
  recordOf?(element: unknown): { readonly position: number; readonly value: number } | undefined
}

type Values = ReadonlyArray<number>

const subjectOf = (name: string): Subject => subjects.find((subject) => subject.name === name)!

const add = (values: Values, others: Values): Values => [...new Set([...values, ...others])]

const ofSet = { initial: [], element: Schema.Int, snapshot: (values: Values) => values, merge: add }

const unordered: Design<Values, number> = {
  subject: subjectOf("3c replicated"),
  order: "none",
  fold: () => ({ ...ofSet, item: Schema.Int, apply: (values, value) => add(values, [value]) }),
  itemOf: (value) => value,
  shown: (node) => node.state()
}

const Caused = Schema.Struct({ after: CausalOrder.After, values: Schema.Array(Schema.Int) })
type Caused = typeof Caused.Type

const inCausalOrder = CausalOrder.ordered<Values, Caused, number>({
  ...ofSet,
  item: Caused,
  placeholder: { after: [], values: [] },
  apply: (values, item) => add(values, item.values)
})

export const causal: Design<CausalOrder.Causal<Values, Caused>, Caused> = {
  subject: subjectOf("6c replicated"),
  order: "causal",
  fold: () => inCausalOrder,
  itemOf: (value, node) => ({ after: CausalOrder.causes(node.state(), node.origin()), values: [value] }),
  shown: (node) => node.state().state
}

const total: Design<LamportFold.State> = {
  subject: subjectOf("5c leaderless"),
  order: "total",
  outputCommit: true,
  fold: (nodeIds) => LamportFold.fold(OrderedTopics.contents(nodeIds)),
  itemOf: (value, node) => {
    const tick = Math.max(node.state().order.clock, Ticks.first(node.since(), node.origin().incarnation))
    return node.isCaughtUp() && !Ticks.isTooEarly(node.since(), tick, node.wallMillis())
      ? ["k", tick, value]
      : undefined
  },
  shown: (node, nodeIds) => {
    const { order, topics } = node.state()
    const horizon = LamportOrder.horizon(order, nodeIds, node.level === "synced" ? undefined : node.origin())
    const polled = Topics.poll(defaultLimits, topics, { k: 0 }, { below: horizon })
    return (polled["k"] ?? []).map(([, value]) => value as number)
  },
  recordOf: (element) => (Array.isArray(element) ? { position: element[1], value: element[2] } : undefined)
}

export const designs: ReadonlyArray<Design> = [unordered, causal, total]
