/** Runs a command as the main program of this process: its logs, its errors and its exit code. */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import {
  Cause,
  Console,
  Deferred,
  Effect,
  Exit,
  Logger,
  type LogLevel,
  Predicate,
  References,
  Runtime,
  String
} from "effect"
import * as Tracing from "../../../src/services/Tracing.ts"
import { printable } from "../../data/DisplayText.ts"
import { isNode } from "../../plan/test-flags/Arguments.ts"
import { CannotRun, cannotRun, exitCode, Invalid, OutputClosed } from "../../plan/CannotRun.ts"

/**
 * Runs a command until it ends or is stopped by SIGINT, SIGTERM, SIGHUP or SIGQUIT. Logs and the reason of a failure go
 * to stderr, never to stdout; the outcome determines the exit code.
 */
export const runMain = <E>(command: Effect.Effect<unknown, E>): void => {
  // A closed stderr does not end the command.
  process.stderr.on("error", () => {})
  // Node ends with code 1 after an exception that no listener handles, but here that code is a verdict.
  process.on("uncaughtExceptionMonitor", () => {
    if (process.listenerCount("uncaughtException") === 0 && !isNode(process.argv.slice(2))) {
      process.once("exit", () => (process.exitCode = exitCode))
    }
  })
  for (const signal of ["SIGHUP", "SIGQUIT"]) {
    process.once(signal, () => process.emit("SIGTERM"))
  }
  const logged = flushed(process.stderr)
  // A node handles its stdout itself, since stdout belongs to the protocol. It does not wait for unread output.
  const [program, ending] = isNode(process.argv.slice(2))
    ? [command, Effect.timeoutOption(logged, "1 second")]
    : [written(command), logged]
  NodeRuntime.runMain(Effect.exit(reported(program, process.env)).pipe(Effect.tap(ending), Effect.flatten), {
    disableErrorReporting: true,
    // Exits even if an orphaned child still holds our pipe.
    teardown: (exit) => teardown(exit, process.exit)
  })
}

/** Writes the logs of a command to stderr, and the reason if it fails. */
export const reported = <A, E, R>(command: Effect.Effect<A, E, R>, environment: NodeJS.ProcessEnv) =>
  command.pipe(
    Effect.provideServiceEffect(References.MinimumLogLevel, levelIn(environment)),
    Effect.tapCause(report),
    Effect.provide(layerStderr),
    // Text from nodes and files must not move the terminal's cursor.
    Effect.updateService(Console.Console, makePrintable)
  )

const report = (cause: Cause.Cause<unknown>): Effect.Effect<void> => {
  if (Cause.hasInterruptsOnly(cause)) {
    return Effect.void
  }
  const error = Cause.squash(cause)
  if (error instanceof CannotRun) {
    return Console.error(`glomers: ${error.text}`)
  }
  return Runtime.getErrorReported(error) ? Effect.logError("The command failed", cause) : Effect.void
}

/**
 * Runs a command and waits until its output is written. If stdout cannot be written, interrupts the command and fails:
 * with `OutputClosed` if the reader has closed it, otherwise with `CannotRun`, for example if the disk is full.
 */
const written = <A, E, R>(command: Effect.Effect<A, E, R>): Effect.Effect<A, E | OutputClosed | CannotRun, R> =>
  Effect.suspend(() => {
    const failure = Deferred.makeUnsafe<never, OutputClosed | CannotRun>()
    process.stdout.on("error", (error: NodeJS.ErrnoException) => {
      Deferred.doneUnsafe(failure, Effect.fail(errorOf(error)))
    })
    const ended = Effect.gen(function* () {
      const exit = yield* Effect.exit(command)
      yield* flushed(process.stdout)
      // A stream emits its error shortly after the write that caused it.
      yield* Effect.yieldNow
      return yield* Deferred.isDoneUnsafe(failure) ? Deferred.await(failure) : exit
    })
    return Effect.raceFirst(ended, Deferred.await(failure))
  })

/** Waits until a stream is written, since the process drops buffered output when it exits. */
const flushed = (stream: NodeJS.WriteStream): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (stream.writableLength === 0) {
      resume(Effect.void)
    } else {
      stream.write("", () => resume(Effect.void))
    }
  })

const errorOf = (error: NodeJS.ErrnoException): OutputClosed | CannotRun =>
  error.code === "EPIPE" ? new OutputClosed() : cannotRun(`cannot write to stdout: ${error.message}`)

/** A console that escapes control characters, and the console behind it, which does not. */
interface PrintableConsole extends Console.Console {
  readonly raw: Console.Console
}

/** Prints the program's own text unescaped, as the help has colours. */
export const asItIs = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.updateService(effect, Console.Console, (console) => (isPrintable(console) ? console.raw : console))

const makePrintable = (raw: Console.Console): PrintableConsole =>
  Object.assign(Object.create(raw) as Console.Console, {
    raw,
    log: (...args: ReadonlyArray<unknown>) => raw.log(...args.map(shown)),
    error: (...args: ReadonlyArray<unknown>) => raw.error(...args.map(shown))
  })

const shown = (arg: unknown): unknown => (Predicate.isString(arg) ? printable(arg) : arg)

const isPrintable = (console: Console.Console): console is PrintableConsole => "raw" in console

/** The values of `GLOMERS_LOG`, the lowest level that is logged. */
const levels = ["trace", "debug", "info", "warn", "error", "fatal", "none"] as const

/** Writes logs to stderr, since the stdout of a node belongs to the protocol. */
const layerStderr = Logger.layer([Tracing.dropWhenStderrIsFull(Logger.withConsoleError(Logger.formatLogFmt))])

/**
 * The log level in an environment. Fails with `CannotRun` if it is unknown. It does not use `Config`, because every
 * node would load that module for this one variable.
 */
const levelIn = (environment: NodeJS.ProcessEnv): Effect.Effect<LogLevel.LogLevel, CannotRun> => {
  const level = levels.find((name) => name === (environment["GLOMERS_LOG"] || "info"))
  return level === undefined
    ? cannotRun(`GLOMERS_LOG is not one of: ${levels.join(", ")}`)
    : Effect.succeed(String.capitalize(level))
}

/** Ends the process with the exit code for the result of its main effect. See `CommandLine.ts` for the codes. */
export const teardown: Runtime.Teardown = (exit, onExit) => onExit(Exit.isSuccess(exit) ? 0 : failureCode(exit.cause))

const failureCode = (cause: Cause.Cause<unknown>): number => {
  if (Cause.hasInterruptsOnly(cause)) {
    // Stopping a node is a normal exit: Maelstrom ends every node that way.
    return isNode(process.argv.slice(2)) ? 0 : 130
  }
  const error = Cause.squash(cause)
  const code = Runtime.getErrorExitCode(error)
  // Effect gives 1 for any error, but here that code is a verdict. A node has no verdict, and crashes with 1.
  const isCrashOfNode = isNode(process.argv.slice(2)) && !Predicate.isTagged(error, "ShowHelp")
  return code !== 1 || error instanceof Invalid || isCrashOfNode ? code : exitCode
}
