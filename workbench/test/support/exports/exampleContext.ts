/** The names that examples in comments assume: the package, Effect, and placeholders for a reader's own code. */
import * as NodeStdio from "@effect/platform-node/NodeStdio"
import { Duration, Effect, Layer, Option, Ref, Schedule, Schema, type Scope } from "effect"
import { Node, type NodeProgram, Rpc } from "glomers"
import { Simulation } from "glomers/workbench"
import { layer } from "../../../../examples/gossip.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import { RpcServer } from "../../../../src/protocol/Rpcs.ts"

export * from "glomers"
export * from "glomers/protocol"
export * from "glomers/raft"
export { RpcClient } from "glomers/client"
export { FetchHttpClient } from "effect/http"
export * from "glomers/replication"
export { CustomWorkload, type SequentialObject, Simulation } from "glomers/workbench"
export { assert, it } from "glomers/vitest"
export { Duration, Effect, Layer, NodeStdio, Option, Ref, Schedule, Schema, Seeds, VirtualTime }
export { layer }
export { makeLimits, NodeLimits } from "../../../../src/services/shared/NodeLimits.ts"

export const own = 7
export const Ping = Rpc.make("ping")
export const learn = (_value: Schema.Json) => Effect.void
export const gossip = Effect.void
export type Row = string
export const row: Row = "a row"
export const insertAll = (rows: ReadonlyArray<Row>) => Effect.succeed(rows.map((_, index) => index))

/** A main program would take this process's stdin. */
export const NodeRuntime = { runMain: (behaviour: NodeProgram.NodeLayer) => behaviour }

const Run = Rpc.make("run")

/** Runs an example in two nodes at once. Its scope stays open, because the other node may still need this one. */
export const inNodes = <E>(
  example: (node: Node["Service"]) => Effect.Effect<unknown, E, NodeProgram.Services | Scope.Scope>
) =>
  Simulation.run(
    Layer.effectDiscard(
      Effect.gen(function* () {
        const node = yield* Node
        yield* (yield* RpcServer).handle(Run, () => example(node).pipe(Effect.orDie, Effect.as({})))
      })
    ),
    { size: 2 },
    ({ nodes }) => Effect.forEach(nodes, ({ call }) => call(Run, {}), { concurrency: 2, discard: true })
  )
