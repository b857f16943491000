/**
 * Ends a process together with its parent, even if the parent is killed. The parent holds the other end of the
 * process's stdin, which closes when the parent ends.
 */
import { Config, Effect, Stdio, Stream } from "effect"

const name = "GLOMERS_ENDS_WITH_STDIN"

/** The environment for a child whose stdin is a pipe that stays open. Without it, the end of stdin has no meaning. */
export const environment = { [name]: "true" }

/** Completes when the parent has ended. Never completes without {@link environment}. */
export const gone: Effect.Effect<void, never, Stdio.Stdio> = Effect.gen(function* () {
  const isTold = yield* Effect.orDie(Config.withDefault(Config.Boolean(name), false))
  return yield* isTold ? Stdio.Stdio.use(({ stdin }) => Effect.ignore(Stream.runDrain(stdin))) : Effect.never
})
