/** Checkers judge histories. A verdict has a validity, key figures, and a proof of every anomaly. */
import { Predicate, Schema } from "effect"
import type { ConsistencyModelName } from "./elle/ConsistencyModel.ts"
import type { Cause } from "./findings/Cause.ts"
import type { Finding } from "./findings/kinds.ts"
import { type ClientBinding, type History, RecordedOperation } from "../record/History.ts"

/** A pure function of a history: it keeps no state. */
export type Checker<Results extends CheckerResults = CheckerResults> = (
  history: History,
  options: CheckOptions
) => Verdict<Results>

/** The settings of a test that matter to its checkers. */
export interface CheckOptions extends ClientBinding {
  /** The share of client operations that must succeed: `"total"` for all, a fraction, or `null` for no requirement. */
  readonly availability: "total" | number | null
  /** The consistency models that a transactional workload promises. */
  readonly consistencyModels: ReadonlyArray<ConsistencyModelName>
  /** The value of every register of `lin-kv` before its first write. By default registers are empty. */
  readonly initialValue?: number
}

/** Maelstrom's defaults: one client for each of five nodes, strict serializability, and no required availability. */
export const defaultOptions: CheckOptions = {
  concurrency: 5,
  nodeCount: 5,
  availability: null,
  consistencyModels: ["strict-serializable"]
}

/**
 * - `validity`: whether the history satisfies the workload's promises, by Maelstrom's standard.
 * - `results`: the key figures.
 * - `anomalies`: if the verdict is not valid, the smallest set of operations that proves each problem.
 * - `warnings`: bugs that make a run invalid only under `--strict`, and that Maelstrom mostly overlooks. If a built-in
 *   kind proves a wrong answer, the judge makes an anomaly of it.
 */
export interface Verdict<out Results extends CheckerResults = CheckerResults> {
  readonly validity: Validity
  readonly results: Results
  readonly anomalies: ReadonlyArray<Anomaly>
  readonly warnings: ReadonlyArray<Anomaly>
}

/** The key figures of a checker. Each checker has a schema that encodes them under Maelstrom's keys. */
export interface CheckerResults {
  readonly validity: Validity
}

/** Creates a verdict with the validity of its results. */
export const make = <Results extends CheckerResults>(
  results: Results,
  { anomalies = [], warnings = [] }: Partial<Pick<Verdict, "anomalies" | "warnings">> = {}
): Verdict<Results> => ({ validity: results.validity, results, anomalies, warnings })

/** Jepsen's three-valued validity. It is `"unknown"` if the history does not allow a conclusion. */
export const Validity = Schema.Union([Schema.Boolean, Schema.Literal("unknown")])
export type Validity = typeof Validity.Type

/** The validity of the worst part. `false` is worse than `"unknown"`. */
export const worst = (parts: Iterable<Validity>): Validity => {
  const all = new Set(parts)
  return all.has(false) ? false : all.has("unknown") ? "unknown" : true
}

/**
 * Transactions and why each precedes the next: by one of Adya's dependencies, the order of a client, or real time.
 *
 * `version` is the value of the key that both transactions are concerned with, and `next` the value that replaced it.
 */
const Dependencies = Schema.Struct({
  kind: Schema.Literal("dependencies"),
  steps: Schema.Array(
    Schema.Struct({
      relation: Schema.Literals(["ww", "wr", "rw", "process", "realtime"]),
      from: Schema.Int,
      to: Schema.Int,
      key: Schema.optionalKey(Schema.String),
      version: Schema.optionalKey(Schema.String),
      next: Schema.optionalKey(Schema.String)
    })
  )
})

/**
 * A section of a log around the records in question, and the polls that returned these records or skipped them.
 *
 * - `records`: in the order of the log. `from` is the entry of the send, if it is known. `isAbout` marks the records in
 *   question. `follows` is true if the previous record is also its predecessor in the log.
 * - `polls`: by their history entries, with the offsets of these records that each poll returned, and those that it
 *   skipped.
 */
const Log = Schema.Struct({
  kind: Schema.Literal("log"),
  key: Schema.String,
  records: Schema.Array(
    Schema.Struct({
      offset: Schema.String,
      value: Schema.String,
      from: Schema.optionalKey(Schema.Int),
      isAbout: Schema.Boolean,
      follows: Schema.Boolean
    })
  ),
  polls: Schema.Array(
    Schema.Struct({
      entry: Schema.Int,
      process: Schema.Int,
      returned: Schema.Array(Schema.String),
      passed: Schema.Array(Schema.String)
    })
  )
})

/**
 * The longest order of operations on an object that was found, and the operation that fits nowhere.
 *
 * - `before`: how many operations preceded those shown, and the content of the object after them.
 * - `operations`: `began` and `ended` are history entries; `ended` is absent if the outcome is unknown. `place` is the
 *   position in the order, from 1, and `holds` the content of the object from then on. Both are absent if the operation
 *   has no place.
 * - `misfit`: the index in `operations` of the operation that fits nowhere.
 */
const Linearization = Schema.Struct({
  kind: Schema.Literal("linearization"),
  before: Schema.Struct({ count: Schema.Int, holds: Schema.String }),
  operations: Schema.Array(
    Schema.Struct({
      process: Schema.Int,
      what: Schema.String,
      began: Schema.Int,
      ended: Schema.optionalKey(Schema.Int),
      place: Schema.optionalKey(Schema.Int),
      holds: Schema.optionalKey(Schema.String)
    })
  ),
  misfit: Schema.Int
})

/**
 * A drawing that shows more of an anomaly than its message. Operations are identified by their history indexes.
 */
export const Picture = Schema.Union([Dependencies, Log, Linearization])
export type Picture = typeof Picture.Type

/** The picture of one kind. */
export type PictureOf<Kind extends Picture["kind"]> = Extract<Picture, { readonly kind: Kind }>

/** Text that is only ever shown. It is a string for users of the package, see `pages/sentences.d.ts`. */
const Sentence = Schema.String as typeof globalThis extends { sentencesAreOpaque: true }
  ? Schema.Codec<{ toString(): string }, string>
  : Schema.String

/**
 * A problem, with the operations that prove it.
 *
 * - `name`: its name in the literature or in Maelstrom's results (`lost`, `G1a`).
 * - `message`: one sentence with the values concerned.
 * - `finding`: its kind and its facts, from which the message was made. Custom workloads need none.
 * - `cause`: why it happened, if that is certain. The message ends with it.
 * - `operations`: the smallest set of entries that proves it, in history order.
 * - `about`: the value concerned, if no operation in the proof wrote it.
 * - `picture`: a drawing, if it shows more than the message.
 * - `isOverlooked`: it makes the run invalid, but does not count in the validity of the results, which is Maelstrom's.
 */
export const Anomaly = Schema.Struct({
  name: Schema.String,
  message: Sentence,
  finding: Schema.optionalKey(Schema.declare((json): json is Finding => Predicate.hasProperty(json, "kind"))),
  cause: Schema.optionalKey(Schema.declare((json): json is Cause => Predicate.hasProperty(json, "kind"))),
  operations: Schema.Array(RecordedOperation),
  about: Schema.optionalKey(Schema.Unknown),
  picture: Schema.optionalKey(Picture),
  isOverlooked: Schema.optionalKey(Schema.Literal(true))
})
export interface Anomaly extends Schema.Schema.Type<typeof Anomaly> {}
