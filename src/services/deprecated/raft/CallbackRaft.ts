/** Raft for an application that keeps its own state, built on the fold of `Raft.replicate`. */
import { Effect, type Schema, type Scope } from "effect"
import type { RpcError } from "../../../protocol/RpcError.ts"
import type { Node } from "../../Node.ts"
import { type CommandFold, replicate, type ReplicatedState } from "../../raft/Raft.ts"
import type { Storage } from "../../storage/Storage.ts"
import type { StorageError } from "../../storage/StorageError.ts"
import { withAnyTimers } from "../../shared/withAnyTimers.ts"

/**
 * An application that keeps its own state. It must be deterministic: no clock, no randomness, no identity.
 *
 * @deprecated Use `Raft.CommandFold` with `Raft.replicate`.
 */
export interface StateMachine<C, A, S> {
  readonly command: Schema.Codec<C, Schema.Json>
  /** Changes the state and returns the result for the client that submitted the command. It must not wait or throw. */
  readonly apply: (command: C) => A
  /** A part of the state that fits into a message, such as the value of one key. */
  readonly element: Schema.Codec<S, Schema.Json>
  /** Returns the whole state. */
  readonly take: () => ReadonlyArray<S>
  /** Replaces the whole state. */
  readonly restore: (elements: ReadonlyArray<S>) => void
}

/** @deprecated Use `Raft.CommandFold` with `Raft.replicate`. */
export interface Options<C, A, S>
  extends StateMachine<C, A, S>, Pick<CommandFold<unknown, C, A, S>, "name" | "hasLeases" | "strict" | "timing"> {}

/**
 * A replicated {@link StateMachine}. It is available while a majority of the nodes is up and connected.
 *
 * ```ts
 * let sum = 0
 * const counter = yield* Raft.make({
 *   name: "counter",
 *   command: Schema.Int,
 *   apply: (delta) => (sum += delta),
 *   element: Schema.Int,
 *   take: () => [sum],
 *   restore: ([taken = 0]) => {
 *     sum = taken
 *   }
 * })
 *
 * const total = yield* counter.submit(7)
 * yield* counter.upToDate // from here on `sum` includes all earlier commands
 * ```
 *
 * @deprecated Use `Raft.ReplicatedState` with `Raft.replicate`.
 */
export interface Raft<C, A> extends Pick<ReplicatedState<unknown, C, A>, "submit"> {
  /**
   * Completes when this node's state is at least as new as when the effect began, so a read from it is linearizable.
   * Fails with `TemporarilyUnavailable` after `Policy.RpcTimeout`, or at once while 10,000 reads wait or the disk is
   * too far behind.
   */
  readonly upToDate: Effect.Effect<void, RpcError>
}

/** Like {@link replicate}, for an application that keeps its own state and changes it in place. */
export const make = <C, A, S>(
  options: Options<C, A, S>
): Effect.Effect<Raft<C, A>, StorageError, Node | Storage | Scope.Scope> =>
  replicate<void, C, A, S>({
    ...options,
    initial: undefined,
    apply: (_, command) => [options.apply(command), undefined],
    snapshot: () => options.take(),
    restore: (elements) => options.restore(elements)
  }).pipe(
    Effect.map(({ get, submit }) => ({ submit, upToDate: get })),
    withAnyTimers
  )

/** @deprecated Use `Raft.CommandFold`, which is the same type. */
export interface Fold<State, C, A, S> extends CommandFold<State, C, A, S> {}
