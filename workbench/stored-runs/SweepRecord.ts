/**
 * The record of a sweep: its test, its seeds, and the results so far.
 *
 * The folder `<store>/sweeps/<time>-<challenge>/` contains the record in `sweep.json`, and a line for each failing seed
 * in `failing.jsonl`.
 */
import { Effect, FileSystem, Option, Order, Path, type PlatformError, Schema, Stream } from "effect"
import type { StoredFormat } from "../../src/services/storage/StoredFormat.ts"
import { refusalOfText, versioned } from "../data/versioned.ts"
import { fromText } from "../data/ExactNumber.ts"
import { type CannotRun, cannotRun } from "../plan/CannotRun.ts"
import { seedOf, TestPlan, WorkingFolder as Recorded } from "../plan/TestPlan.ts"
import { Build } from "../plan/Version.ts"
import * as SeedSet from "../plan/SeedSet.ts"
import * as Tally from "../search/Tally.ts"
import { makeUnique } from "./RunFolder.ts"
import * as TextFile from "./TextFile.ts"
import * as WorkingFolder from "./WorkingFolder.ts"

/**
 * - `id`: a unique name.
 * - `plan`: the test, with seed 0.
 * - `arguments`: the arguments of `glomers test` for this plan.
 * - `began`: the start in milliseconds since 1970.
 * - `millis`: the duration, without interruptions.
 * - `sizes`: the sizes of the ranges that workers run.
 * - `done`: the seeds that are counted in `tally`.
 * - `shown`: the stored run of each finding, as a folder of the store.
 * - `workingFolder`: only in the stored record of a program, from version 5 on.
 */
export const SweepRecord = Schema.Struct({
  id: Schema.String,
  plan: TestPlan,
  arguments: Schema.Array(Schema.String),
  seeds: SeedSet.Seeds,
  ...Build.fields,
  began: Schema.Number,
  millis: Schema.Number,
  sizes: SeedSet.Sizes,
  done: SeedSet.SeedSet,
  tally: Tally.Tally,
  shown: Schema.Record(Schema.String, Schema.String),
  workingFolder: Schema.optionalKey(Recorded)
})
export interface SweepRecord extends Schema.Schema.Type<typeof SweepRecord> {}

export const isComplete = ({ done, seeds }: SweepRecord): boolean => SeedSet.size(done) === SeedSet.size([seeds])

const format: StoredFormat = { name: "sweep", version: 5, since: "0.14.0" }

const Line = fromText(versioned(format, SweepRecord))

/** As in the report of a run, `seed` repeats the seed of the options as a number. It is never read back. */
const Written = Schema.Struct({ ...SweepRecord.fields, plan: Schema.Struct({ ...TestPlan.fields, seed: Schema.Int }) })

const write = Schema.encodeSync(fromText(versioned(format, Written)))

/** The record as one line of JSON. */
export const encode = (record: SweepRecord): string =>
  write({ ...record, plan: { ...record.plan, seed: seedOf(record.plan) } })

const folderName = "sweeps"
const fileName = "sweep.json"
const failingName = "failing.jsonl"

export const makeFolder = (store: string, { plan }: SweepRecord) =>
  Effect.flatMap(Path.Path, (path) => makeUnique(path.join(store, folderName), plan.challenge ?? plan.workload))

/** Fails if a sweep's folder has a link or is a link, which may lead out of the store. A sweep makes no links. */
export const refuseLinks = Effect.fn("SweepRecord.refuseLinks")(function* (
  folder: string
): Effect.fn.Return<void, CannotRun | PlatformError.PlatformError, FileSystem.FileSystem> {
  const fileSystem = yield* FileSystem.FileSystem
  const names = yield* fileSystem.readDirectory(folder)
  for (const file of [folder, ...names.map((name) => `${folder}/${name}`)]) {
    if (yield* Effect.isSuccess(fileSystem.readLink(file))) {
      return yield* cannotRun(
        `${file} is a link, which may lead out of the store: remove it, or replace it with a copy`
      )
    }
  }
})

/** Replaces the record in its folder atomically, so that readers never see a partial record. */
export const save = Effect.fn("SweepRecord.save")(function* (folder: string, record: SweepRecord) {
  const fileSystem = yield* FileSystem.FileSystem
  const file = `${folder}/${fileName}`
  const { workingFolder } = yield* WorkingFolder.record(record.plan.nodes, folder)
  const text = encode({ ...record, ...(workingFolder && { workingFolder }) })
  yield* fileSystem.writeFileString(`${file}.new`, `${text}\n`)
  yield* fileSystem.rename(`${file}.new`, file)
})

/** Appends failing seeds. If the record is not {@link save}d afterwards, {@link forgetUncounted} removes them again. */
export const addFailing = Effect.fn("SweepRecord.addFailing")(function* (
  folder: string,
  failing: ReadonlyArray<Tally.Failing>
) {
  const fileSystem = yield* FileSystem.FileSystem
  const lines = failing.map(({ findings, seed }) => `${JSON.stringify({ seed, findings })}\n`)
  yield* fileSystem.writeFileString(`${folder}/${failingName}`, lines.join(""), { flag: "a" })
})

/** Removes failing seeds that the record does not count, because the sweep was killed before it was saved. */
export const forgetUncounted = Effect.fn("SweepRecord.forgetUncounted")(function* (
  folder: string,
  { done }: SweepRecord
) {
  const fileSystem = yield* FileSystem.FileSystem
  const file = `${folder}/${failingName}`
  if (!(yield* fileSystem.exists(file))) {
    return
  }
  yield* fileSystem.stream(file).pipe(
    Stream.decodeText(),
    Stream.splitLines,
    Stream.filter((line) => Option.exists(decodeFailing(line), ({ seed }: Tally.Failing) => SeedSet.has(done, seed))),
    Stream.map((line) => `${line}\n`),
    Stream.encodeText,
    Stream.run(fileSystem.sink(`${file}.new`))
  )
  yield* fileSystem.rename(`${file}.new`, file)
})

const decodeFailing = Schema.decodeOption(Schema.fromJsonString(Tally.Failing))

export const load = Effect.fn("SweepRecord.load")(function* (folder: string) {
  return Option.flatMap(yield* TextFile.readOptional(`${folder}/${fileName}`), Schema.decodeOption(Line))
})

/** Says why {@link load} cannot read a folder's record, as the end of a sentence. Undefined without a record. */
export const problem = Effect.fn("SweepRecord.problem")(function* (folder: string) {
  const text = yield* TextFile.readOptional(`${folder}/${fileName}`)
  if (Option.isNone(text)) {
    return undefined
  }
  const refusal = refusalOfText(format, text.value)
  return refusal === undefined
    ? "is damaged, and may belong to this sweep: remove the folder to start again"
    : `cannot be read: ${refusal}`
})

/** The folders of all sweeps of a store, newest first. */
export const folders = Effect.fn("SweepRecord.folders")(function* (store: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const folder = path.join(store, folderName)
  const names = yield* Effect.orElseSucceed(fileSystem.readDirectory(folder), () => [])
  return names.toSorted(Order.flip(Order.String)).map((name) => path.join(folder, name))
})
