/** The namespace `Raft` of the package: the public part of the module in `src`, and the deprecated adapters. */
export { type Fold, replicate, type ReplicatedState } from "../../../src/services/raft/Raft.ts"
export type { Options, Raft, StateMachine } from "../deprecated/raft/CallbackRaft.ts"
export { make, StepOfServer } from "../deprecated/raft/make.ts"
