/** Reads the arguments that a page's form has collected, with the parser of the command line. */
import { Effect, Option } from "effect"
import { Argument, CliOutput, Command } from "effect/cli"
import { CannotRun, cannotRun } from "./CannotRun.ts"
import { fromArguments } from "./Scenario.ts"
import { checkNames, parameters, withoutEnvironment } from "./ScenarioPlan.ts"
import * as Arguments from "./test-flags/Arguments.ts"
import * as Operands from "./test-flags/Operands.ts"

/**
 * The scenario of arguments of `glomers test`. Fails with `CannotRun` and the command line's message if the command
 * line refuses them, and if a page cannot obey them.
 */
export const parseScenario = Effect.fn("parseScenario")(function* (words: ReadonlyArray<string>) {
  const args = Arguments.parsable(words)
  yield* checkNames(Arguments.flagsIn(args))
  const command = Command.make("test", { challenge: operands, ...parameters }, (input) =>
    Effect.flatMap(Operands.interpret(words, { ...input, bin: Option.none() }), ({ programArguments }) =>
      programArguments.length === 0 ? Effect.void : cannotRun(Operands.argumentsWithoutProgram)
    )
  )
  // Only the flags for help and for the wizard need a terminal, and those have been refused.
  yield* Command.runWith(command, { version: "" })(args).pipe(
    Effect.mapError((error) => CannotRun.because(error._tag === "ShowHelp" ? error.errors[0]! : error)),
    Effect.provide(CliOutput.layerPresenter({ present: () => Effect.void })),
    withoutEnvironment
  ) as Effect.Effect<void, CannotRun>
  return fromArguments(words)
})

const operands = Argument.variadic(Argument.String("challenge"))
