/** Reads Maelstrom's verdict from `results.edn`. */
import { Effect, type FileSystem, Option, Predicate, Result, Schema } from "effect"
import { truncate } from "../data/DisplayText.ts"
import { Validity } from "../checkers/Verdict.ts"
import * as Edn from "../data/Edn.ts"
import type { Evidence } from "../explain/Evidence.ts"
import { resultsOf, type RunResults } from "../run/Figures.ts"
import type { WorkloadName } from "../workloads/Workloads.ts"
import type { VerdictWord } from "../plan/TestReport.ts"
import * as TextFile from "./TextFile.ts"

/** Maelstrom's verdict, and each checker's results by the checker's name, under Maelstrom's keys. */
export const Results = Schema.StructWithRest(Schema.Struct({ "valid?": Validity }), [
  Schema.Record(Schema.String, Schema.Unknown)
])

/** Maelstrom's results in their original form. */
export type MaelstromResults = typeof Results.Type

/** Reads the `results.edn` of a folder; none if it is missing or unreadable. */
export const load = (folder: string): Effect.Effect<Option.Option<MaelstromResults>, never, FileSystem.FileSystem> =>
  Effect.map(TextFile.readOptional(`${folder}/results.edn`), Option.flatMap(decode))

export const decode = (text: string): Option.Option<MaelstromResults> =>
  Option.flatMap(Result.getSuccess(Result.try(() => Edn.parse(text))), Schema.decodeUnknownOption(Results))

/** Converts the results into our form. If their form is unknown, only the validity remains. */
export const results = (workload: WorkloadName, written: MaelstromResults): RunResults =>
  Option.getOrElse(Schema.decodeUnknownOption(resultsOf(workload))(written), () => ({ validity: written["valid?"] }))

export const verdict = ({ "valid?": validity }: MaelstromResults): VerdictWord => verdictOf(validity)

export const verdictOf = (validity: Validity): VerdictWord =>
  validity === "unknown" ? validity : validity ? "valid" : "invalid"

/** The results of each checker that found the run invalid. */
export const anomalies = (results: MaelstromResults): ReadonlyArray<Evidence> =>
  Object.entries(results).flatMap(([name, part]) =>
    Predicate.hasProperty(part, "valid?") && part["valid?"] !== true
      ? [{ name, message: summary(part), count: 1, operations: [], messages: [], messagesLeftOut: 0 }]
      : []
  )

/** The results of a checker in one line, without empty values. */
const summary = (part: object): string =>
  Object.entries(part)
    .filter(([key, value]) => key !== "valid?" && !emptyValues.has(JSON.stringify(value)))
    .slice(0, shownKeys)
    .map(([key, value]) => `${key} ${truncate(text(value), widest)}`)
    .join(", ") || "not valid"

// The `cause` of a checker's exception summarises its other keys, which fill pages.
const text = (value: unknown): string =>
  Predicate.hasProperty(value, "cause") ? String(value.cause) : (JSON.stringify(value) ?? "null")

const emptyValues: ReadonlySet<string | undefined> = new Set(["[]", "{}", "null", "0", undefined])

const shownKeys = 8

const widest = 120
