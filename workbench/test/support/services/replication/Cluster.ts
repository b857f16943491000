/** Nodes that replicate numbers, on a simulated network in simulated time. */
import { Duration, Effect, Layer, type Scope, Struct } from "effect"
import { Durability } from "../../../../../src/services/storage/Storage.ts"
import * as Numbers from "../../../../../test/support/services/replication/Numbers.ts"
import type { CallError } from "../../../../world/clients/Client.ts"
import * as Network from "../../../../world/network/Network.ts"
import * as Simulation from "../../../../run/Simulation.ts"

export { deliveredOf, type Replica, retained } from "../../../../../test/support/services/replication/Numbers.ts"

export interface Cluster extends Simulation.SimulatedCluster {
  /** Every node's memory, which a restart replaces. */
  readonly replicas: ReadonlyArray<Numbers.Replica>
  append(node: number, item: number): Effect.Effect<number, CallError>
  confirm(node: number, seq: number): Effect.Effect<unknown, CallError>
  /** Lets nothing pass between two groups of nodes, in both directions. */
  cut(some: ReadonlyArray<number>, others: ReadonlyArray<number>): Effect.Effect<void>
  /** How many messages went from one node to another since the beginning. */
  messages(): number
}

export interface Setting extends Simulation.Options, Numbers.Setting {}

/** Runs a program around a cluster that is up, at 20 ms a hop unless it says otherwise. */
export const run = <A, E>(
  { durability = "memory", ...setting }: Setting,
  program: (cluster: Cluster) => Effect.Effect<A, E, Scope.Scope>
) =>
  Effect.suspend(() => {
    const replicas: Array<Numbers.Replica> = []
    const options = Struct.omit(setting, ["atFlush", "flush", "repair", "topology"])
    const behaviour = Layer.provide(Numbers.layer(setting, replicas), Layer.succeed(Durability, durability))
    return Simulation.run(behaviour, { latency: "20 millis", network: "maelstrom", ...options }, (cluster) => {
      const { journal, nodes, partition } = cluster
      return program({
        ...cluster,
        replicas,
        append: (node, item) => Effect.map(nodes[node]!.call(Numbers.Append, { item }), ({ seq }) => seq),
        confirm: (node, seq) => nodes[node]!.connect(Duration.infinity).call(Numbers.Confirm, { seq }),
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
