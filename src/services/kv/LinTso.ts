/** The service {@link LinTso}: timestamps that order the events of the whole cluster. */
import { Context, Effect, Layer, Ref } from "effect"
import { NodeId } from "../../protocol/NodeId.ts"
import type { RpcError } from "../../protocol/RpcError.ts"
import { Timestamp } from "../../protocol/Services.ts"
import { Node } from "../Node.ts"

/**
 * The linearizable timestamp oracle, `lin-tso`. For strategies that need one total order, and can afford a request to a
 * single service for each event. Where nodes must make progress during a partition, use a hybrid logical clock.
 *
 * The idea is Percolator's (Peng and Dabek, OSDI 2010).
 *
 * ```ts
 * const startOfTransaction = yield* (yield* LinTso).next
 * ```
 */
export class LinTso extends Context.Service<
  LinTso,
  {
    /** An integer greater than all that any node got before this effect began. Its call follows `Policy.sendOnce`. */
    readonly next: Effect.Effect<number, RpcError>
  }
>()("glomers/services/LinTso") {
  /** Calls Maelstrom's service `lin-tso` over the node's network. */
  static readonly layer = Layer.effect(
    LinTso,
    Effect.gen(function* () {
      const node = yield* Node
      return LinTso.of({
        next: Effect.suspend(() => node.call(Timestamp, NodeId.make("lin-tso"), {})).pipe(Effect.map(({ ts }) => ts))
      })
    })
  )

  /** Counts from 0 in this process's memory. All programs that share the built layer share the counter. */
  static readonly layerMemory = Layer.effect(
    LinTso,
    Effect.map(Ref.make(0), (next) => LinTso.of({ next: Ref.getAndUpdate(next, (timestamp) => timestamp + 1) }))
  )
}
