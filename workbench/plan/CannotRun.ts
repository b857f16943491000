/** Errors that end a command. */
import { PlatformError, Runtime, Schema } from "effect"
import { describe } from "../../src/services/storage/Files.ts"

/** The exit code of a command that cannot run. */
export const exitCode = 2

/**
 * The command cannot run. `text` names what was expected and what was given, in one line unless there is a list. It is
 * printed without a stack trace, and the process ends with exit code 2.
 *
 * Commands fail with it when an error only has to be printed. An error that a caller may still want to handle keeps its
 * own type until then, and is converted with {@link CannotRun.because}.
 */
export class CannotRun extends Schema.TaggedError<CannotRun>()("CannotRun", {
  text: Schema.String,
  cause: Schema.optionalKey(Schema.Defect())
}) {
  override readonly [Runtime.errorExitCode] = exitCode
  override readonly message = this.text

  /** Converts another error, with its message on one line. */
  static readonly because = (error: PlatformError.PlatformError | { readonly message: string }): CannotRun =>
    error instanceof CannotRun
      ? error
      : new CannotRun({
          text: oneLine(error instanceof PlatformError.PlatformError ? describe(error) : error.message),
          cause: error
        })
}

export const cannotRun = (text: string): CannotRun => new CannotRun({ text })

/** Converts the error of reading a file; the message is `text` if the file does not exist. */
export const orMissing =
  (text: string) =>
  (error: PlatformError.PlatformError): CannotRun =>
    error.reason._tag === "NotFound" ? cannotRun(text) : CannotRun.because(error)

export const oneLine = (text: string): string => text.replaceAll(/\s*\n\s*/g, " ")

/** Ends a command whose output already says what is wrong, with exit code 1. */
export class Invalid extends Schema.TaggedError<Invalid>()("Invalid", {}) {
  override readonly [Runtime.errorExitCode] = 1
  override readonly [Runtime.errorReported] = false
}

/** Ends a command whose stdout was closed, with the exit code that shells report for SIGPIPE. */
export class OutputClosed extends Schema.TaggedError<OutputClosed>()("OutputClosed", {}) {
  override readonly [Runtime.errorExitCode] = 141
  override readonly [Runtime.errorReported] = false
}
