/** The definition of an application that Raft replicates. */
import type { Duration, Schema } from "effect"
import type { Strictness } from "../shared/FoldCodec.ts"
import type * as Timing from "./Timing.ts"

/**
 * An application as a fold over commands. `State` is immutable, and all functions are pure.
 *
 * Its schemas may be any that a request accepts. To annotate a fold whose schemas have types that JSON lacks, such as
 * `Duration`, pass `unknown` for `Encoded`.
 */
export interface CommandFold<State, C, A, S, Encoded = Schema.Json> extends Strictness {
  /** The name of this log. It is part of the type of its messages, so a node can run several logs. */
  readonly name: string
  /** Whether a leader answers reads under a lease, which relies on clock speeds (see `Reads.ts`). Default: `false`. */
  readonly hasLeases?: boolean
  /** The timeouts of elections, heartbeats and retries. Defaults to `Timing.standard`. */
  readonly timing?: Timing.Timing
  readonly initial: State
  readonly command: Schema.Codec<C, Encoded>
  /** Returns the result for the client that submitted the command, and the next state. */
  readonly apply: (state: State, command: C) => readonly [result: A, next: State]
  /** The schema of a snapshot's elements: parts of the state that fit into a message, such as the value of one key. */
  readonly element: Schema.Codec<S, Encoded>
  readonly snapshot: (state: State) => ReadonlyArray<S>
  /** Rebuilds the state from all elements of a snapshot, in their order. */
  readonly restore: (elements: ReadonlyArray<S>) => State
  /** The schema of the results of `apply`. With it, `submit` takes an id, and keeps the result for a repeat. */
  readonly result?: Schema.Codec<A, Encoded>
  /** How long the id of a command is kept. The default is also the minimum: two minutes. */
  readonly keepIdsFor?: Duration.Input
}
