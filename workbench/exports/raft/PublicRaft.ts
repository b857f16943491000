/** The namespace `Raft` of the package: the module in `src`, with a replaceable step whose types stay as they are. */
import { Context, Effect, type Scope } from "effect"
import type { Node } from "../../../src/services/Node.ts"
import * as Raft from "../../../src/services/raft/Raft.ts"
import type { Storage } from "../../../src/services/storage/Storage.ts"
import type { StorageError } from "../../../src/services/storage/StorageError.ts"
import * as PublicStep from "./PublicStep.ts"

export type { Fold, Options, Raft, ReplicatedState, StateMachine } from "../../../src/services/raft/Raft.ts"
export { replicate } from "../../../src/services/raft/Raft.ts"

/** Like {@link replicate}, for an application that keeps its own state and changes it in place. */
export const make = <C, A, S>(
  options: Raft.Options<C, A, S>
): Effect.Effect<Raft.Raft<C, A>, StorageError, Node | Storage | Scope.Scope> =>
  Effect.flatMap(StepOfServer, (step) =>
    step === PublicStep.standard
      ? Raft.make(options)
      : Effect.provideService(Raft.make(options), Raft.StepOfServer, PublicStep.adapt(step, options.timing))
  )

/**
 * The state machine that {@link make} runs. A test can wrap the default, to observe a server or to plant a bug.
 *
 * The delays of timers come from `Timing`. The step reports their nominal values, and changing those has no effect.
 */
export const StepOfServer = Context.Reference<PublicStep.Step>("glomers/raft/Raft/StepOfServer", {
  defaultValue: () => PublicStep.standard
})
