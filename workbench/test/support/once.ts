import { inject } from "@effect/vitest"
import { Cause, Effect, Exit, FileSystem, Schedule } from "effect"
import { dirname, join } from "node:path"

/** Fills a folder once. Tests run in several processes, and the process that creates the folder does the work. */
export const once = Effect.fnUntraced(function* <E, R>(
  name: string,
  fill: (folder: string) => Effect.Effect<unknown, E, R>
) {
  const fileSystem = yield* FileSystem.FileSystem
  // The folder around that of the built program lasts as long as the run.
  const folder = join(dirname(inject("executable")), "..", name)
  const outcome = `${folder}.outcome`
  const publish = Effect.fnUntraced(function* (exit: Exit.Exit<unknown, unknown>) {
    yield* fileSystem.writeFileString(`${outcome}.new`, Exit.isSuccess(exit) ? "" : Cause.pretty(exit.cause))
    yield* fileSystem.rename(`${outcome}.new`, outcome)
  }, Effect.orDie)
  if (yield* Effect.isSuccess(fileSystem.makeDirectory(folder))) {
    yield* Effect.onExit(fill(folder), publish)
  }
  const problem = yield* Effect.retry(fileSystem.readFileString(outcome), Schedule.spaced("500 millis"))
  return problem === "" ? folder : yield* Effect.die(new Error(problem))
})
