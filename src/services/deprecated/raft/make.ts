/** `Raft.make`, with a replaceable step whose types stay as they were released. */
import { Context, Effect, Random, Schedule, type Scope } from "effect"
import type { Node } from "../../Node.ts"
import * as Raft from "../../raft/Raft.ts"
import * as Timing from "../../raft/Timing.ts"
import type { Storage } from "../../storage/Storage.ts"
import type { StorageError } from "../../storage/StorageError.ts"
import { Timers } from "../../Timers.ts"
import { withAnyTimers } from "../../shared/withAnyTimers.ts"
import * as CallbackRaft from "./CallbackRaft.ts"
import * as PublicStep from "./PublicStep.ts"

/**
 * Like `Raft.replicate`, for an application that keeps its own state and changes it in place.
 *
 * A value under `Schema.Any`, `Schema.Unknown` or `Schema.Json` is not copied, so the log or a snapshot shares it with
 * the application. Such a value must not change in place, or the replicas can differ.
 *
 * @deprecated Use `Raft.replicate`, which keeps the state as a pure fold.
 */
export const make = <C, A, S>(
  options: CallbackRaft.Options<C, A, S>
): Effect.Effect<CallbackRaft.Raft<C, A>, StorageError, Node | Storage | Scope.Scope> =>
  Effect.flatMap(StepOfServer, (step) =>
    step === PublicStep.standard ? CallbackRaft.make(options) : withAnyTimers(makeWith(step, options))
  )

/**
 * The state machine that {@link make} runs. A test can wrap the default, to observe a server or to plant a bug.
 *
 * The step decides when timers fire: each action `Arm` makes its timer fire once, after `millis`.
 *
 * The step does not see the messages `Inquire` and `Missing`, with which a node finds lost commands, or the `Propose`
 * that repeats a command in answer to `Missing`.
 *
 * @deprecated Use `Raft.replicate`. Its option `timing` and the service `Timers` control Raft's timers.
 */
export const StepOfServer = Context.Reference<PublicStep.Step>("glomers/raft/Raft/StepOfServer", {
  defaultValue: () => PublicStep.standard
})

/** Runs a program's step. The delays that the step asks for take the place of Raft's schedules. */
const makeWith = Effect.fnUntraced(function* <C, A, S>(step: PublicStep.Step, options: CallbackRaft.Options<C, A, S>) {
  const [timers, random] = [yield* Timers, yield* Random.Random]
  const delays = new Map<string, Schedule.Schedule<unknown>>()
  const adapted = PublicStep.adapt(step, {
    timing: options.timing ?? Timing.standard,
    chance: () => random.nextDoubleUnsafe(),
    setDelay: (timer, millis) => delays.set(timer, Schedule.duration(millis))
  })
  return yield* CallbackRaft.make(options).pipe(
    Effect.provideService(Raft.StepOfServer, adapted),
    Effect.provideService(Timers, {
      recur: (name, schedule, effect) => timers.recur(name, delays.get(name) ?? schedule, effect)
    })
  )
})
