/** A state that all nodes change in the same order. Begin with `replicate`. */
export { type CommandFold, replicate, type ReplicatedState } from "../raft/Raft.ts"
export type { Fold, Options, Raft, StateMachine } from "../deprecated/raft/CallbackRaft.ts"
export { make, StepOfServer } from "../deprecated/raft/make.ts"
