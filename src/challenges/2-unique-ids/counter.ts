/**
 * Unique ids from a counter in each node: `n1-1a2b3c4d5e-42`. It needs no messages and no store, so it is available in
 * any partition.
 *
 * No two nodes have the same name. A restarted node counts from 1 again, but under a new incarnation, which consists of
 * the start time and random bits. So two incarnations differ even if the clock was set back between them.
 *
 * Not guaranteed: any order of the ids. They repeat if a node starts twice within the same 10 ms of its clock, and
 * draws the same 14 random bits both times.
 */
import { Effect, type Layer } from "effect"
import { idGenerator, type Node, type RpcServer } from "../../index.ts"
import { UniqueIds } from "../../protocol.ts"

export const layer: Layer.Layer<never, never, RpcServer | Node> = UniqueIds.toLayer(
  Effect.gen(function* () {
    const nextId = yield* idGenerator
    return { generate: () => Effect.map(nextId, (id) => ({ id })) }
  })
)
