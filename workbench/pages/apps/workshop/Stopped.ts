/** Collects the evidence about a program that ends a run without a verdict. */
import { Data, Effect } from "effect"
import type { CannotRun } from "../../../plan/CannotRun.ts"
import type { TestRecord } from "../../../run/TestProgram.ts"
import type { Program } from "../../../world/guests/Guest.ts"
import * as Stacks from "../../../world/guests/Stacks.ts"
import { NodeFailed } from "../../../world/hosts/NodeFailed.ts"
import type { Failed } from "./Answer.ts"
import { withoutCaughtCalls } from "./callErrors.ts"
import * as CaughtErrors from "./CaughtErrors.ts"
import type { Suspect } from "./EndlessLoop.ts"
import { errorsIn, lineIn } from "./errorsIn.ts"
import * as LogExcerpt from "./LogExcerpt.ts"

/** A program has ended, has broken the protocol, or has flooded the network. */
export class Stopped extends Data.TaggedError("Stopped")<
  Omit<Failed, "kind" | "problem"> & { readonly text: string }
> {}

/** Runs one test with a program. */
type Simulate<E> = (program: Program) => Effect.Effect<TestRecord, E>

/** The record of a run, with the stack of an error that its program kept catching. */
export type WitnessedRecord = TestRecord & Pick<Failed, "caught">

/**
 * The log and the caught errors of the latest run. They belong to the worker, which has one run at a time, because an
 * unhandled rejection ends a run from outside.
 */
let latest = { log: LogExcerpt.make(), errors: CaughtErrors.make() }

/** Counts a value that the program of the latest run has caught. */
export const onCatch = (thrown: unknown): void => latest.errors.note(thrown)

/** The evidence about the latest run, if the page has stopped it. Such a run has no record. */
export const soFar = (): Pick<Failed, "caught" | "logged"> => ({
  logged: latest.log.lines(),
  caught: latest.errors.repeated()
})

/**
 * Watches the runs of a program for its first exception. That exception often causes a flood of retries, but a log
 * keeps only its last lines.
 */
export const makeWitness = () => {
  /** The first exception of the latest run. */
  let first: { readonly node: string; readonly log: ReadonlyArray<string> } | undefined
  const watched =
    (program: Program): Program =>
    (machine) =>
      program({
        ...machine,
        stderr: (text) => {
          const log = first === undefined ? exceptionIn(text) : undefined
          first = log === undefined ? first : { node: machine.id, log }
          latest.log.add(machine.id, text)
          machine.stderr(text)
        }
      })
  const withFirst = (log: ReadonlyArray<string> = []): ReadonlyArray<string> =>
    first === undefined || first.log.every((line) => log.includes(line)) ? log : [...first.log, ...log]
  return {
    /** Runs a test, and returns a record whose logs still have the first exception. */
    run: Effect.fnUntraced(function* <E>(program: Program, simulate: Simulate<E>) {
      first = undefined as typeof first
      latest = { log: LogExcerpt.make(), errors: CaughtErrors.make() }
      const record: WitnessedRecord = { ...(yield* simulate(watched(program))), caught: latest.errors.repeated() }
      return first === undefined
        ? record
        : { ...record, logs: { ...record.logs, [first.node]: withFirst(record.logs[first.node]) } }
    }),
    /** The failure of the current run, if it is stuck in this loop. */
    neverEnded: ({ isLoop, line, node }: Suspect): Failed => {
      const kind = isLoop ? "loop" : "function"
      const evidence = soFar()
      // The page marks the line of an exception, so the text has to name the line of the loop.
      const subject = (first ?? evidence.caught) === undefined ? `This ${kind}` : `The ${kind} in line ${line}`
      const problem = isLoop
        ? `${subject} never came to an end, and was stopped. No message arrives and no timer rings while it runs. Is its condition always true, or is “await” missing?`
        : `${subject} was called again and again, and was stopped. No message arrives and no timer rings meanwhile. Does it repeat itself without waiting?`
      return { kind: "failed", problem, at: line, node, log: [], ...first, ...evidence }
    },
    /** Adds the evidence to the error of the latest run. A run with an exception is the fault of its program. */
    explain: (error: CannotRun | NodeFailed | Stopped): CannotRun | Stopped => {
      if (!(error instanceof NodeFailed)) {
        const isOfProgram = first !== undefined || error instanceof Stopped
        return isOfProgram ? new Stopped({ log: [], ...first, ...soFar(), text: error.text }) : error
      }
      const { exchange, line, log, node, text } = error
      return new Stopped({
        node,
        text,
        log: first?.node === node || log.length === 0 ? withFirst(log) : log,
        caught: latest.errors.repeated(),
        ...(exchange && { exchange }),
        ...refusedLine({ line })
      })
    }
  }
}

/** The line on stdout that ended a node, if there is one. Safari gives every error a `line`, which is a number. */
export const refusedLine = ({ line }: { readonly line?: unknown }): Pick<Failed, "line"> =>
  typeof line === "string" && line !== "" ? { line } : {}

/** The lines of the exception in a text that a node logs. The errors of `node.call` are normal. */
const exceptionIn = (text: string): ReadonlyArray<string> | undefined =>
  text.includes("\n    at ")
    ? errorsIn(withoutCaughtCalls({ log: [text], problem: "" }))
        .find((error) => /^\w+: /.test(error))
        ?.split("\n")
    : undefined

/** Adds the program's line that printed the refused line. The test is repeated, so no other print needs a stack. */
export const withPrinter = Effect.fnUntraced(function* (error: Stopped, program: Program, simulate: Simulate<unknown>) {
  const { line } = refusedLine(error)
  if (line === undefined) {
    return error
  }
  let trace: string | undefined
  const watched: Program = (machine) =>
    program({
      ...machine,
      stdout: (text) => {
        trace ??= text.split("\n").includes(line) ? Stacks.traceOfCaller() : undefined
        machine.stdout(text)
      }
    })
  yield* Effect.ignore(simulate(watched))
  return new Stopped({ node: error.node!, text: error.text, log: error.log, line, at: lineIn(trace ?? "") })
})
