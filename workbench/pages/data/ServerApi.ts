/** The JSON that the server of `glomers serve` sends to its pages. */
import type { Progress } from "../../run/TestProgram.ts"
import type { Figure } from "../../plan/ReportTable.ts"
import type { Entry } from "../../plan/Scenario.ts"
import type { Tally } from "../../search/Tally.ts"
import type { VerdictWord } from "../../plan/TestReport.ts"

/** A stored run in the list. Unknown fields are null. */
export interface ListedRun {
  /** The folder within the store, with slashes. */
  readonly path: string
  /** The start, in milliseconds since 1970. */
  readonly began: number | null
  /** A run also has no verdict if it is still running, was killed, or is only a history. */
  readonly verdict: VerdictWord
  readonly workload: string | null
  readonly challenge: string | null
  readonly strategy: string | null
  /** The program under test, if the nodes were not our own. */
  readonly program: string | null
  readonly seed: number | null
  readonly nodeCount: number | null
  /** The faults that were injected. */
  readonly nemesis: ReadonlyArray<string>
  /** The names of the anomalies that were found. */
  readonly found: ReadonlyArray<string>
  readonly figures: ReadonlyArray<Pick<Figure, "name" | "text">>
}

/** All runs of a store, newest first. */
export interface Runs {
  readonly store: string
  readonly runs: ReadonlyArray<ListedRun>
}

/** What the command line of a stored run or sweep says about its program. */
export interface WithProgram {
  /** The program under test, if the nodes were not our own. */
  readonly program: string | null
  /** The end of the command line: the flags that name the program, and its arguments. Empty for our own nodes. */
  readonly programWords: ReadonlyArray<string>
}

/** A stored run with all facts that the comparison of two runs needs. */
export interface Details extends ListedRun, WithProgram {
  readonly title: string
  /** Where the nodes ran; null if that was not stored. */
  readonly host: "simulation" | "processes" | "cluster" | null
  /** The findings of a strict check, one sentence each. */
  readonly problems: ReadonlyArray<{ readonly name: string; readonly message: string }>
  /** The arguments of `glomers test` that repeat the run, without its program; null if no page can repeat it. */
  readonly arguments: ReadonlyArray<string> | null
  readonly files: ReadonlyArray<string>
}

/** The challenges and faults that a test can have. */
export interface Choices {
  readonly challenges: ReadonlyArray<Entry>
  readonly faults: ReadonlyArray<string>
}

/** A test that was started from a page. The id is unique while the server runs. */
export interface LiveTest {
  readonly id: number
  readonly title: string
  readonly command: string
  /** Names the changes since the run that the test repeats, its flags without an effect, and its unchecked limits. */
  readonly remarks: ReadonlyArray<string>
  readonly state: "waiting" | "running" | "ended" | "cancelled" | "failed"
  readonly progress: Progress
  /** How long clients begin operations, in seconds of the test's clock. */
  readonly timeLimit: number
  /** The stored run, if the test has left one. */
  readonly run?: { readonly path: string; readonly verdict: VerdictWord }
  /** Why there is no verdict. */
  readonly problem?: string
}

/** A sweep in the list: runs of one test with many seeds. */
export interface Sweep extends Pick<Tally, "runs" | "valid" | "unknown" | "unjudged"> {
  /** The folder within the store, with slashes. */
  readonly path: string
  /** The start, in milliseconds since 1970. */
  readonly began: number
  /** The challenge, or the workload if it was run without a challenge. */
  readonly challenge: string
  /** The strategy, or the path of the program that was tested. */
  readonly strategy: string
  /** The faults that were injected. */
  readonly faults: ReadonlyArray<string>
  /** The number of seeds, including seeds that have not run yet. */
  readonly seeds: number
  readonly findings: ReadonlyArray<Finding>
  /** Messages between servers, the median of all runs; null if none were counted. */
  readonly messagesPerOperation: number | null
}

/** An anomaly of some runs of a sweep. */
export type Finding = Tally["findings"][string] & {
  readonly name: string
  /** A stored run with this anomaly; null if there is none. */
  readonly run: string | null
}

export interface SweepDetails extends Sweep, WithProgram {
  /** The arguments of `glomers test` for one of its runs, without the seed and the program. */
  readonly arguments: ReadonlyArray<string>
  readonly firstSeed: number
  readonly seconds: number
  readonly figures: ReadonlyArray<Distribution>
}

export interface Distribution {
  readonly name: string
  readonly median: number
  readonly p95: number
  readonly p99: number
  /** Each value, to three digits, with the number of runs that had it; the lowest value first. */
  readonly counts: ReadonlyArray<readonly [value: number, runs: number]>
}
