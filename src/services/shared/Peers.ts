/**
 * Closes the calls and messages between nodes to clients. A _peer_ is a sender whose `src` is in `node_ids`. A node
 * refuses the request of any other sender with `NotSupported`, and drops its one-way message, before it decodes either.
 */
import { Context, Effect } from "effect"

/** Whether the handlers of `node.handle` and `node.receive` are only for peers. A group's `toLayer` ignores this. */
export const AreOnlySenders = Context.Reference<boolean>("glomers/services/Peers/AreOnlySenders", {
  defaultValue: () => false
})

/** Lets only peers reach the handlers that an effect registers with `node.handle` and `node.receive`. */
export const only = <A, E, R>(register: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.provideService(register, AreOnlySenders, true)
