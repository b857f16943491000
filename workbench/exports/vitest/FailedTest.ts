/** The output of a failed test: the command that repeats its seed, and the folder in which the run is stored. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Context, Effect, Exit, Hash, Option, Path, Predicate, Result } from "effect"
import { relative } from "node:path"
import { inspect } from "node:util"
import type { RunnerTestCase } from "vitest"
import * as PageData from "../../pages/data/PageData.ts"
import * as PageFile from "../../pages/files/PageFile.ts"
import type { ClientBinding } from "../../record/History.ts"
import { runner } from "../../plan/PackageManager.ts"
import * as RunFolder from "../../stored-runs/RunFolder.ts"
import { format } from "../../plan/TestReport.ts"
import { version } from "../../plan/Version.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import { Stuck } from "../../world/time/VirtualTime.ts"
import type { TestRecord } from "../../run/TestProgram.ts"

/** The environment variable with the only seed to run. */
const variable = "GLOMERS_SEED"

/** The seeds to run: the seed in the environment, or else the test's own seeds. */
export const seeds = (own: number | ReadonlyArray<number | string>): ReadonlyArray<string> => {
  const only = process.env[variable]
  if (only !== undefined && only !== "") {
    return [only]
  }
  return typeof own === "number" ? Array.from({ length: own }, (_, index) => String(index + 1)) : own.map(String)
}

/** The part of Vitest's context that identifies a test. */
export interface TestContext {
  readonly task: { readonly name: string; readonly file: { readonly filepath: string } }
}

/** The command that runs a test with one seed, for a shell. */
export const command = (seed: string, { task }: TestContext, flags: ReadonlyArray<string> = []): string => {
  const file = relative(process.cwd(), task.file.filepath)
  const name = task.name.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`).replaceAll("'", String.raw`'\''`)
  const fibers = FiberOrder.fromEnvironment() ? `${FiberOrder.variable}=${FiberOrder.fromEnvironment()} ` : ""
  return `${fibers}${variable}=${/^[\w-]+$/.test(seed) ? seed : `'${seed}'`} ${runner()} vitest run ${[...flags, file].join(" ")} -t '${name}'`
}

/** The name of the failure of a test that never ends. */
export const hang = "a hang"

/** The name of the way in which a test has failed. Undefined if it has passed. */
export const outcomeOf = (exit: Exit.Exit<unknown, unknown>): string | undefined =>
  Exit.isSuccess(exit)
    ? undefined
    : attempt(() => Cause.squash(exit.cause) instanceof Stuck)
      ? hang
      : errorOf(exit.cause).name

/** Runs a test, and returns {@link outcomeOf} its exit. */
export const outcomeOfRun = (test: Effect.Effect<unknown, unknown>): Effect.Effect<string | undefined> =>
  Effect.map(Effect.exit(test), outcomeOf)

/**
 * Fails with the error of a test, and these lines after its message. The error is a plain copy: the original may be
 * frozen or shared between tests, and Vitest would print what its `toJSON` returns, or only the parts of an aggregate.
 */
export const fail = (cause: Cause.Cause<unknown>, lines: ReadonlyArray<string>): Effect.Effect<never> =>
  Effect.suspend(() => {
    const error = errorOf(cause)
    return Effect.die(Object.assign(error, withLines(error.message, error.stack, lines)))
  })

/** A new `Error` with the name, message, stack and fields of any value that a test can fail with. */
export const errorOf = (cause: Cause.Cause<unknown>): Error => {
  const value = Cause.squash(cause)
  /** Even reading a field can throw. */
  const read = (key: string): unknown => attempt(() => (value as Record<string, unknown>)[key])
  const text = (key: string) => Option.getOrUndefined(Option.liftPredicate(read(key), Predicate.isString))
  const message = Predicate.isString(value) ? value : (text("message") ?? attempt(() => inspect(value)))
  const error = new Error(message ?? "The test has failed with a value that cannot be printed")
  const fields = Predicate.isString(value) || text("message") === undefined ? [] : attempt(() => Object.keys(value!))
  for (const key of [...(fields ?? []), "cause", "errors"]) {
    if (key !== "message" && key !== "toJSON" && read(key) !== undefined) {
      Object.assign(error, { [key]: read(key) })
    }
  }
  error.name = text("name") ?? text("_tag") ?? "Error"
  error.stack = text("stack") ?? String(error)
  return error
}

const attempt = <A>(compute: () => A): A | undefined => Result.getOrUndefined(Result.try(compute))

/** Adds lines to the last error that Vitest has recorded for a test, which may be a value of any shape. */
export const append = ({ result }: RunnerTestCase, lines: ReadonlyArray<string>): void => {
  const errors = (result!.errors ??= [])
  const last: unknown = errors.pop()
  const error = Predicate.isObject(last) ? last : {}
  const message = Predicate.isString(error["message"]) ? error["message"] : inspect(last ?? [])
  const explained = { ...error, ...withLines(message, error["stack"], lines) }
  errors.push(explained)
  // Newer versions of Vitest also keep the errors of each run that has ended, and print those.
  const run = result!.attempts?.at(-1)
  if (run !== undefined && run.errors?.at(-1) === last) {
    run.errors = [...(run.errors ?? []).slice(0, -1), explained]
  }
}

/** Vitest prints one message for all errors with the same stack, so the stack gets a digest of the lines. */
const withLines = (message: string, stack: unknown, lines: ReadonlyArray<string>) => ({
  message: `${message}\n\n${lines.join("\n")}`,
  stack: `${Predicate.isString(stack) ? stack : ""}\n(explanation ${Hash.string(lines.join()) >>> 0})`
})

interface WorkerConfig {
  readonly testTimeout?: number
  repeats?: number
}

/** Vitest has no public function that returns its configuration to a test. */
export const workerConfig = (): WorkerConfig | undefined =>
  (Reflect.get(globalThis, "__vitest_worker__") as { readonly config?: WorkerConfig } | undefined)?.config

/**
 * The time that all seeds of a test may take, in milliseconds: Vitest's `testTimeout`, or a minute if that has its
 * default of five seconds.
 */
export const usualTimeout = (): number => {
  const millis = workerConfig()?.testTimeout ?? 5000
  return millis === 5000 ? 60_000 : millis
}

/** The data that is stored with a test, besides its record. */
export interface Summary extends Omit<PageData.Summary, "files" | "settings"> {
  /** The folder in `store` that contains this kind of test. */
  readonly kind: string
  readonly seed: string
  readonly options: ClientBinding
  /** The content of `results.json`, except for its format and the version of this package. */
  readonly results: object
}

/** The folder in which tests are stored: `glomers open` looks there for the last run. */
export const Directory = Context.Reference<string>("glomers/vitest/FailedTest/Directory", {
  defaultValue: () => "store"
})

/**
 * Stores a test as `glomers test` does. Returns the folder of the nodes' `logs`, and the path of its `page`, which is
 * the test's folder if the page was not built.
 */
export const store = Effect.fn("FailedTest.store")(function* (
  record: TestRecord,
  { kind, options, results, seed, ...summary }: Summary
) {
  const path = yield* Path.Path
  const folder = yield* RunFolder.makeFolder(yield* Directory, kind, seed)
  yield* RunFolder.write(folder, record, { format, version, ...results })
  const hasPage = yield* PageFile.write(
    folder,
    { ...summary, settings: [{ name: "Test", text: summary.title }], files: RunFolder.fileNames(record) },
    { ...record, ...options }
  )
  return { page: hasPage ? path.join(folder, PageData.fileName) : folder, logs: yield* RunFolder.nodeLogs(folder) }
}, Effect.provide(NodeServices.layer))
