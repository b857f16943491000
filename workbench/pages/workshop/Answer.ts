/** What the page and the worker of the workshop send each other. */
import type { Scenario } from "../../runner/Scenario.ts"
import type { TurningPoint } from "../../runner/TurningPoint.ts"
import type { Progress } from "../../engine/run/TestProgram.ts"
import type { PageData } from "../report/PageData.ts"
import type { Outcome } from "../story/Outcome.ts"

/** A node as its source files, the main module first, or as WebAssembly. */
export type Program =
  | { readonly files: Readonly<Record<string, string>>; readonly wasm?: never }
  | { readonly wasm: ArrayBuffer }

/** A scenario to run, with the visitor's program or else our own nodes. */
export interface Test {
  readonly scenario: Scenario
  readonly program?: Program | undefined
}

/**
 * A test, or the text of a `results.json`. Instead of running the test once, a `search` repeats the official one of its
 * challenge until it fails, finds the moment at which the test went wrong, or finds the smallest run that fails.
 */
export type Request = (Test & { readonly search?: "failure" | "moment" | "smallest" }) | { readonly stored: string }

/**
 * The worker answers a stored run with its scenario. `problem` completes a sentence that begins with the name of a
 * node, or is a sentence if `node` is absent.
 */
export type Answer =
  | { readonly kind: "progress"; readonly progress: Progress }
  | { readonly kind: "judging" }
  | { readonly kind: "passed"; readonly tests: number; readonly isOver: boolean }
  | { readonly kind: "moment"; readonly point?: TurningPoint | undefined; readonly isOver: boolean }
  | { readonly kind: "judged"; readonly run: Judged }
  | { readonly kind: "smallest"; readonly run: Smallest | undefined }
  | { readonly kind: "opened"; readonly scenario: Scenario }
  | { readonly kind: "failed"; readonly problem: string; readonly node?: string; readonly log: ReadonlyArray<string> }

/** The smallest run that fails in the same way, with its size in words. */
export interface Smallest extends Judged {
  readonly size: string
}

/** A run with its verdict. */
export interface Judged {
  readonly scenario: Scenario
  readonly data: PageData
  readonly outcome: Outcome
  /** For each value that spread, since when each node has had it, in microseconds. */
  readonly knowledge: ReadonlyArray<ReadonlyArray<readonly [node: string, since: number]>>
  /** The first lines that each node logged. */
  readonly log: ReadonlyArray<string>
  /** The different errors that nodes logged, each with its stack. */
  readonly errors: ReadonlyArray<string>
  /** The time at which clients stop and faults end, in microseconds. */
  readonly mainMicros: number
}
