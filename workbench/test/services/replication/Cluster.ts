/** Nodes that replicate numbers, on a simulated network in simulated time. */
import { Duration, Effect, Layer, Schema, type Scope } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../../src/protocol/Rpc.ts"
import { Durability, type DurabilityLevel } from "../../../../src/services/Storage.ts"
import { Node } from "../../../../src/services/Node.ts"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import type * as RepairPolicy from "../../../../src/services/replication/RepairPolicy.ts"
import * as Replication from "../../../../src/services/replication/Replication.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import type { CallError } from "../../../world/clients/Client.ts"
import * as Network from "../../../world/network/Network.ts"
import * as Simulation from "../../../run/Simulation.ts"

const Append = Rpc.make("append", { request: { item: Schema.Int }, reply: { seq: Schema.Int } })
const Confirm = Rpc.make("confirm", { request: { seq: Schema.Int } })

/** An item's origin, the origin's incarnation, the sequence number, and the item. */
const Element = Schema.Tuple([NodeId, Schema.Int, Schema.Int, Schema.Int])
type Element = typeof Element.Type

/** The memory of a node. */
export interface Replica {
  readonly replication: Replication.Replication<number>
  /** The items delivered to the node, singly or in a snapshot, in order and with their origins. */
  readonly delivered: ReadonlyArray<readonly [origin: string, item: number]>
}

export interface Cluster extends Simulation.SimulatedCluster {
  /** Every node's memory, which a restart replaces. */
  readonly replicas: ReadonlyArray<Replica>
  append(node: number, item: number): Effect.Effect<number, CallError>
  confirm(node: number, seq: number): Effect.Effect<unknown, CallError>
  /** Lets nothing pass between two groups of nodes, in both directions. */
  cut(some: ReadonlyArray<number>, others: ReadonlyArray<number>): Effect.Effect<void>
  /** How many messages went from one node to another since the beginning. */
  messages(): number
}

export interface Setting extends Simulation.Options {
  readonly topology?: Topology.Topology
  readonly flush?: Flush.Flush
  readonly repair?: RepairPolicy.RepairPolicy
  readonly atFlush?: Replication.AtFlush<number>
  /** When an append is answered: at once if left out. */
  readonly durability?: DurabilityLevel
}

/** Runs a program around a cluster that is up, at 20 ms a hop unless it says otherwise. */
export const run = <A, E>(
  {
    atFlush,
    durability = "memory",
    flush = Flush.immediately,
    repair,
    topology = Topology.direct,
    ...options
  }: Setting,
  program: (cluster: Cluster) => Effect.Effect<A, E, Scope.Scope>
) =>
  Effect.suspend(() => {
    const replicas: Array<Replica> = []
    const challenge = Layer.effectDiscard(
      Effect.gen(function* () {
        const node = yield* Node
        const delivered: Array<readonly [string, number]> = []
        /** The items of each log, which are the state that a snapshot is of. */
        const logs = new Map<string, Array<Element>>()
        const take = ({ incarnation, node }: Replication.Origin, item: number) => {
          const log = logs.get(`${node} ${incarnation}`) ?? []
          logs.set(`${node} ${incarnation}`, log)
          log.push([node, incarnation, log.length, item])
        }
        const deliver = (item: number, origin: Replication.Origin) => {
          take(origin, item)
          delivered.push([origin.node, item])
        }
        const replication = yield* Replication.make({
          name: "numbers",
          item: Schema.Int,
          topology,
          flush,
          ...(repair === undefined ? {} : { repair }),
          ...(atFlush === undefined ? {} : { atFlush }),
          deliver,
          snapshots: {
            element: Element,
            take: () => [...logs.values()].flat(),
            merge: (elements) => {
              for (const [node, incarnation, seq, item] of elements) {
                if (seq === (logs.get(`${node} ${incarnation}`)?.length ?? 0)) {
                  deliver(item, { node, incarnation })
                }
              }
            }
          }
        })
        replicas[node.nodeIds.indexOf(node.id)] = { replication, delivered }
        const append = (item: number) =>
          replication.appendWith((origin) => {
            take(origin, item)
            return item
          })
        yield* node.handle(Append, ({ item }) =>
          Effect.map(Effect.tap(append(item), replication.durable), (seq) => ({ seq }))
        )
        yield* node.handle(Confirm, ({ seq }) => Effect.as(replication.whenConfirmed(seq), {}))
      })
    )
    const behaviour = Layer.provide(challenge, Layer.succeed(Durability, durability))
    return Simulation.run(behaviour, { latency: "20 millis", network: "maelstrom", ...options }, (cluster) => {
      const { journal, nodes, partition } = cluster
      return program({
        ...cluster,
        replicas,
        append: (node, item) => Effect.map(nodes[node]!.call(Append, { item }), ({ seq }) => seq),
        confirm: (node, seq) => nodes[node]!.connect(Duration.infinity).call(Confirm, { seq }),
        cut: (some, others) =>
          partition(
            some.map((node) => nodes[node]!),
            others.map((node) => nodes[node]!)
          ),
        messages: () =>
          journal.filter(
            ({ event, message: { dest, src } }) => event === "send" && !Network.isClient(src) && !Network.isClient(dest)
          ).length
      })
    })
  })

/** The items that a node has delivered from another node. */
export const deliveredOf = ({ delivered }: Replica, origin: string): ReadonlyArray<number> =>
  delivered.filter(([from]) => from === origin).map(([, item]) => item)

/** How many items each node keeps. */
export const retained = ({ replicas }: Cluster) => Effect.forEach(replicas, ({ replication }) => replication.retained)
