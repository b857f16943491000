/** Reads the arguments that a page's form has collected, with the parser of the command line. */
import { Effect, Option, Record } from "effect"
import { Argument, CliOutput, Command, Flag } from "effect/cli"
import { CannotRun, cannotRun } from "./CannotRun.ts"
import { fromArguments, type Scenario } from "./Scenario.ts"
import { checkNames, parameters, withoutEnvironment } from "./ScenarioPlan.ts"
import * as Arguments from "./test-flags/Arguments.ts"
import * as Operands from "./test-flags/Operands.ts"
import { ignoredFlags, nameOf } from "./test-flags/TestFlags.ts"

/**
 * The scenario of arguments of `glomers test`, without the flags that only change its output. Fails with `CannotRun`
 * and the command line's message if the command line refuses them, and if they need a terminal.
 */
export const parseScenario = Effect.fn("parseScenario")(function* (words: ReadonlyArray<string>) {
  const args = Arguments.parsable(words)
  const names = Arguments.flagsIn(args).filter((flag) => !ofOutput.has(flag))
  yield* checkNames(names)
  const command = Command.make("test", { challenge: operands, ...parameters, ...outputFlags }, (input) =>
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
  const { challenge, flags } = fromArguments(words)
  const scenario: Scenario = { challenge, flags: Record.filter(flags, (_, name) => !ofOutput.has(`--${name}`)) }
  return scenario
})

const operands = Argument.variadic(Argument.String("challenge"))

/** The flags that do not change a run. They have no effect on a page. */
const outputFlags = {
  ...Record.fromIterableWith(["out", "otlp"], (name) => [name, Flag.optional(Flag.String(name))]),
  ...Record.fromIterableWith(["json", "watch", "log-stderr", "log-net-send", "log-net-recv"], (name) => [
    name,
    Flag.optional(Flag.Boolean(name))
  ]),
  ...ignoredFlags
}

const ofOutput: ReadonlySet<string> = new Set(Object.keys(outputFlags).map((key) => `--${nameOf(key)}`))
