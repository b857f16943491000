/** The messages between the workshop's page and its worker. */
import type { Scenario } from "../../../plan/Scenario.ts"
import type { TurningPoint } from "../../../search/TurningPoint.ts"
import type { Progress } from "../../../run/TestProgram.ts"
import type { NodeFailed } from "../../../world/hosts/NodeFailed.ts"
import type { PageData } from "../../data/PageData.ts"
import type { Conclusion } from "../../data/Conclusion.ts"

/**
 * The number of official tests that a program has to pass: the run of `glomers test --strict`, and then runs with
 * other seeds, most of which search for failures as `--seeds` does.
 */
export const officialTests = 20

/** A node as its source files, the main module first, or as WebAssembly. `name` is its file in a terminal. */
export type Program = { readonly name?: string } & (
  | { readonly files: Readonly<Record<string, string>>; readonly wasm?: never }
  | { readonly wasm: ArrayBuffer }
)

/** A scenario to run, with the visitor's program or else our own nodes. */
export interface Test {
  readonly scenario: Scenario
  readonly program?: Program | undefined
}

/**
 * A test, the text of a `results.json`, or the arguments of a form. Instead of running the test once, a `search`
 * repeats the official test until it fails, or finds the moment at which the test went wrong, the smallest run that
 * fails, or an endless loop.
 */
export type Request =
  | (Test & { readonly search?: "failure" | "moment" | "smallest" | "loop" })
  | { readonly stored: string }
  | { readonly words: ReadonlyArray<string> }

/** The worker answers a stored run and a form with their scenario. It announces each official test with `testing`. */
export type Answer =
  | { readonly kind: "progress"; readonly progress: Progress }
  | { readonly kind: "judging" }
  | { readonly kind: "testing"; readonly passed: number; readonly scenario: Scenario }
  | { readonly kind: "passed" }
  | { readonly kind: "looping"; readonly failure: Failed }
  | { readonly kind: "moment"; readonly point?: TurningPoint; readonly run?: Judged; readonly isOver: boolean }
  | { readonly kind: "judged"; readonly run: Judged }
  | { readonly kind: "watched"; readonly run: Judged | undefined }
  | { readonly kind: "opened"; readonly scenario: Scenario }
  | Refused
  | Failed

/** A test or a file that the page cannot run, whatever the program does. */
export interface Refused {
  readonly kind: "refused"
  readonly problem: string
}

/** A test that ended without a verdict because of its program. */
export interface Failed extends Pick<NodeFailed, "exchange" | "line" | "log"> {
  readonly kind: "failed"
  /** Completes a sentence that begins with the name of the `node`, or is a sentence about the whole run. */
  readonly problem: string
  readonly node?: string
  /** The line of the program that printed the refused `line`, or that never ended. */
  readonly at?: number | undefined
  /** The lines that all nodes logged, if the page has stopped them. `log` then has only the evidence. */
  readonly logged?: ReadonlyArray<string>
  /** The stack of an error that the program keeps catching. */
  readonly caught?: string | undefined
}

/** A run with its verdict. */
export interface Judged {
  readonly scenario: Scenario
  readonly data: PageData
  readonly conclusion: Conclusion
  /** For each value that spread, the time at which each node received it, in microseconds. */
  readonly knowledge: ReadonlyArray<ReadonlyMap<string, number>>
  /** The first lines that each node logged. */
  readonly log: ReadonlyArray<string>
  /** The different errors that nodes logged, each with its stack. */
  readonly errors: ReadonlyArray<string>
  /** The stack of an error that the program keeps catching. */
  readonly caught?: string | undefined
  /** The time at which clients stop and faults end, in microseconds. */
  readonly mainMicros: number
}
