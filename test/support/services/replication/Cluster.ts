/** Nodes that replicate numbers, 20 ms apart. The clock advances while a program waits, so it can sleep. */
import { Effect, Random, type Scope } from "effect"
import type { RpcError } from "../../../../src/protocol/RpcError.ts"
import { withTime } from "../settle.ts"
import * as TestCluster from "../TestCluster.ts"
import * as Numbers from "./Numbers.ts"

export { deliveredOf, type Replica, retained } from "./Numbers.ts"

export interface Cluster extends Pick<TestCluster.TestCluster, "heal" | "lose" | "sent"> {
  /** Every node's memory, which a restart replaces. */
  readonly replicas: ReadonlyArray<Numbers.Replica>
  append(node: number, item: number): Effect.Effect<number, RpcError>
  confirm(node: number, seq: number): Effect.Effect<void>
  /** Lets nothing pass between two groups of nodes, in both directions. */
  cut(some: ReadonlyArray<number>, others: ReadonlyArray<number>): Effect.Effect<void>
  crash(node: number): Effect.Effect<void>
  restart(node: number): Effect.Effect<unknown>
  /** How many messages went from one node to another since the beginning. */
  messages(): number
}

export const run = Effect.fnUntraced(
  function* <A, E>(
    setting: Numbers.Setting & { readonly size: number; readonly seed?: string },
    program: (cluster: Cluster) => Effect.Effect<A, E, Scope.Scope>
  ) {
    const { durability = "memory", size } = setting
    const replicas: Array<Numbers.Replica> = []
    const options = { nodes: size, durability, latency: "20 millis" } as const
    const cluster = yield* TestCluster.start(Numbers.layer(setting, replicas), options)
    const numbers: Cluster = {
      ...cluster,
      replicas,
      append: (node, item) => Effect.map(cluster.node(`n${node}`).call(Numbers.Append, { item }), ({ seq }) => seq),
      confirm: (node, seq) => replicas[node]!.replication.whenConfirmed(seq),
      cut: (some, others) =>
        Effect.all(
          some.flatMap((one) => others.map((other) => cluster.cut(`n${one}`, `n${other}`))),
          { discard: true }
        ),
      crash: (node) => cluster.crash(`n${node}`),
      restart: (node) => cluster.restart(`n${node}`),
      messages: () => cluster.sent.length
    }
    return yield* withTime(program(numbers), "5 minutes")
  },
  Effect.scoped,
  (effect, { seed = "0" }) => Random.withSeed(effect, seed)
)
