/** Output options of a run: where it is stored, whether it is kept, and what is logged. */
import { Console, Effect, FileSystem, Schema } from "effect"
import { relative, sep } from "node:path"
import { cannotRun } from "../../plan/CannotRun.ts"
import * as Files from "../../../src/services/storage/Files.ts"

/**
 * - `directory`: the folder in which runs are stored.
 * - `keep`: which runs stay there.
 * - `shrink`: whether to search for the smallest run that fails in the same way.
 * - `announces`: whether to print the verdict on stderr before a long explanation, and before that search.
 * - `logStderr`, `logNetSend`, `logNetRecv`: whether to print the logs of nodes, and messages, on stderr.
 * - `reached`: whether to report the states that nodes reached, for a guided search.
 * - `isolated`: whether processes get a new working directory and `TMPDIR`, which are removed after the run.
 * - `original`: the path of the stored run that is replayed, if any.
 * - `otlp`: the collector that gets the messages as a trace, if any.
 */
export const Output = Schema.Struct({
  directory: Schema.String,
  keep: Schema.Literals(["all", "invalid"]),
  shrink: Schema.Boolean,
  announces: Schema.optionalKey(Schema.Boolean),
  logStderr: Schema.optionalKey(Schema.Boolean),
  logNetSend: Schema.optionalKey(Schema.Boolean),
  logNetRecv: Schema.optionalKey(Schema.Boolean),
  reached: Schema.optionalKey(Schema.Boolean),
  isolated: Schema.optionalKey(Schema.Boolean),
  original: Schema.optionalKey(Schema.String),
  otlp: Schema.optionalKey(Schema.String)
})
export interface Output extends Schema.Schema.Type<typeof Output> {}

/** The path of a folder within a store, with slashes on every platform. */
export const pathInStore = (store: string, folder: string): string => relative(store, folder).replaceAll(sep, "/")

/** Prints remarks on a command line, such as on flags without effect. */
export const remark = (texts: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(texts, (text) => Console.error(`glomers: ${text}`), { discard: true })

/**
 * Creates the folder of `--out` if necessary. Fails with `CannotRun` if it is not writable, before a run whose results
 * would be lost.
 */
export const prepareFolder = Effect.fn("Output.prepareFolder")(
  function* (folder: string) {
    const fileSystem = yield* FileSystem.FileSystem
    yield* Files.makeFolders(folder)
    yield* fileSystem.makeTempDirectoryScoped({ directory: folder })
  },
  Effect.scoped,
  (effect, folder) =>
    Effect.mapError(effect, (error) => {
      const reason = Files.describeErrno(error.reason.cause) ?? error.message
      return cannotRun(`cannot write the results to ${folder}: ${reason}; choose another folder with --out`)
    })
)
