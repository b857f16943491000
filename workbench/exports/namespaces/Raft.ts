/** The namespace `Raft` of the package: the public part of the module in `src`, and the deprecated adapters. */
import type { CommandFold } from "../../../src/services/raft/Raft.ts"

export { type CommandFold, replicate, type ReplicatedState } from "../../../src/services/raft/Raft.ts"
export type { Options, Raft, StateMachine } from "../deprecated/raft/CallbackRaft.ts"
export { make, StepOfServer } from "../deprecated/raft/make.ts"

/** @deprecated Use `Raft.CommandFold`, which is the same type. */
export interface Fold<State, C, A, S> extends CommandFold<State, C, A, S> {}
