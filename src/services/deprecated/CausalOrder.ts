/** The causal order with callbacks, which released programs use. The namespace `CausalOrder` exports it. */
import { MutableRef } from "effect"
import type { Caused } from "../replication/CausalOrder.ts"
import * as HoldBackQueue from "../replication/HoldBackQueue.ts"
import type { Origin } from "../replication/Replication.ts"

/**
 * The same order with callbacks, for `Replication.make`. Pass a `placeholder` there, as for `ordered`.
 *
 * @deprecated Use `ordered` with `Replicated.gossip`.
 */
export interface CausalOrder<A extends Caused> {
  /** Receives the items of another node in the order of its log. An item is applied once its causes are. */
  receive(item: A, origin: Origin): void

  /** Counts an item that this node appends and applies itself. Returns its causes. */
  commit(origin: Origin): Caused["after"]

  /** All nodes have the same items of a closed log, so no item needs to wait for more of that log. */
  retire(origin: Origin): void

  take(): ReadonlyArray<HoldBackQueue.Element<A>>
  /** Merges the order from a snapshot whose state the application has merged. */
  merge(elements: ReadonlyArray<HoldBackQueue.Element<A>>): void
}

/**
 * An order in which nothing has been applied. `apply` must not wait.
 *
 * @deprecated Use `ordered` with `Replicated.gossip`.
 */
export const make = <A extends Caused>(apply: (item: A, origin: Origin) => void): CausalOrder<A> => {
  // Not a `Ref`: the callbacks of `Replication` are synchronous.
  const queue = MutableRef.make<HoldBackQueue.HoldBackQueue<A>>(HoldBackQueue.empty)
  const applyReady = (before: HoldBackQueue.HoldBackQueue<A>): void => {
    const [after, ready] = HoldBackQueue.release(before)
    MutableRef.set(queue, after)
    ready.forEach(([item, log]) => apply(item, log))
  }
  return {
    receive: (item, log) => applyReady(HoldBackQueue.offer(queue.current, item, log)),
    commit: (log) => HoldBackQueue.causes(MutableRef.getAndSet(queue, HoldBackQueue.commit(queue.current, log)), log),
    retire: (log) => applyReady(HoldBackQueue.retire(queue.current, log)),
    take: () => HoldBackQueue.snapshot(queue.current),
    merge: (elements) => applyReady(elements.reduce(HoldBackQueue.merge<A>, queue.current))
  }
}
