/** The messages between the workshop's page and its worker. */
import type { Scenario } from "../../../plan/Scenario.ts"
import type { TurningPoint } from "../../../search/TurningPoint.ts"
import type { Progress } from "../../../run/TestProgram.ts"
import type { NodeFailed } from "../../../world/hosts/NodeHost.ts"
import type { PageData } from "../../data/PageData.ts"
import type { Conclusion } from "../../data/Conclusion.ts"

/**
 * The number of official tests that a program has to pass: the run of `glomers test --strict`, and then runs with
 * other seeds, most of which search for failures as `--seeds` does.
 */
export const officialTests = 20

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
 * A test, or the text of a `results.json`. Instead of running the test once, a `search` repeats the official test until
 * it fails, finds the moment at which the test went wrong, or finds the smallest run that fails.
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
  | { readonly kind: "moment"; readonly point?: TurningPoint; readonly run?: Judged; readonly isOver: boolean }
  | { readonly kind: "judged"; readonly run: Judged }
  | { readonly kind: "watched"; readonly run: Judged | undefined }
  | { readonly kind: "opened"; readonly scenario: Scenario }
  | Failed

/** A test without a verdict. */
export interface Failed extends Pick<NodeFailed, "exchange" | "line" | "log"> {
  readonly kind: "failed"
  readonly problem: string
  readonly node?: string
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
  /** The time at which clients stop and faults end, in microseconds. */
  readonly mainMicros: number
}
