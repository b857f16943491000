/** The description of a kind of anomaly, and the phrases that descriptions share. */
import type { History } from "../../record/History.ts"

/**
 * The texts for one kind of anomaly. The parameter of `sentence` declares the facts of the kind.
 *
 * - `name`: the kind's name in results, if that is not its key. Kinds of different workloads can have the same name.
 * - `meaning`: the definition, for `glomers doc`.
 * - `sentence`: one case in words, without the full stop.
 * - `remark`: a caption for the wrong reply.
 * - `inGeneral`: what holds for all anomalies of the kind, and claims nothing about a run. It follows "In general, ".
 * - `isUntested`: the anomaly shows no bug. It only says that something was not tested, or could not be decided.
 * - `isRoot`: clients cannot use such a reply, so other anomalies follow from it.
 * - `leads`: whether a case with this proof explains the other anomalies of its run, and is therefore shown first.
 * - `showsLastLogs`: the steps include the last lines that their nodes logged, however long ago.
 * - `blames`: the replies that are wrong, instead of the reply at `entry` or the last reply.
 * - `calls`: the requests that show the anomaly, instead of those that the operations are named after.
 */
export interface Description<Facts = never> {
  readonly name?: string
  readonly headline: string | ((facts: Facts) => string)
  readonly meaning: string
  readonly sentence: (facts: Facts, cite: Citations) => string
  readonly remark?: (facts: Facts) => string
  readonly inGeneral?: string
  readonly isUntested?: true | ((facts: Facts) => boolean)
  readonly isRoot?: true
  readonly leads?: (proof: History) => boolean
  readonly showsLastLogs?: true
  readonly blames?: "all" | "none"
  readonly calls?: ReadonlyArray<string>
}

export type Descriptions = { readonly [kind: string]: Description }

/**
 * Facts that any kind may have.
 *
 * - `name`: the name of this case, if the kind has several.
 * - `node`, `entry`: the node that answered wrongly, and the index of its answer in the history.
 * - `key`, `value`: the log or register, and the value in question.
 * - `transactions`: the last history entries of T1, T2, …
 * - `cases`: the number of cases, of which this case is the shortest.
 * - `isInEveryOrder`: a search has proved that no order of the writes satisfies the consistency models.
 * - `log`: lines that the node logged.
 */
export interface Common {
  readonly name?: string
  readonly node?: string
  readonly entry?: number
  readonly key?: unknown
  readonly value?: unknown
  readonly transactions?: ReadonlyArray<number>
  readonly cases?: number
  readonly isInEveryOrder?: true
  readonly log?: ReadonlyArray<string>
}

/** References to the history. Pages that do not show the history leave out its indexes and processes. */
export interface Citations {
  /** ` (12)` */
  readonly at: (entry: number) => string
  /** ` by process 3` */
  readonly by: (process: number) => string
  /** `T1 (entry 7)` */
  readonly T: (number: number) => string
  /** `T1 (entry 7), T2 (entry 9): ` */
  readonly cast: string
}

/** A duration, or a time of the history. The setup precedes the history, and counts as its time 0. */
export const seconds = (nanos: number): string => `${(Math.max(0, nanos) / 1e9).toFixed(3)} s`
