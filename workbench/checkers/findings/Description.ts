/** The description of a kind of anomaly, and the phrases that descriptions share. */
import type { History } from "../../record/History.ts"

/**
 * The texts for one kind of anomaly. The parameter of `sentence` declares the facts of the kind.
 *
 * - `name`: the kind's name in results, if that is not its key. Kinds of different workloads can have the same name.
 * - `meaning`: the definition, for `glomers doc`.
 * - `sentence`: one case in words, without the full stop.
 * - `remark`: a caption for the wrong reply.
 * - `questions`: hints for the author of the node. The first whose condition the run proves are given.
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
  readonly questions?: Questions
  readonly isUntested?: true | ((facts: Facts) => boolean)
  readonly isRoot?: true
  readonly leads?: (proof: History) => boolean
  readonly showsLastLogs?: true
  readonly blames?: "all" | "none"
  readonly calls?: ReadonlyArray<string>
}

/** For each condition its hints, from a question to the usual solution. */
export type Questions = { readonly [Key in Condition]?: ReadonlyArray<string> }

/** What a run must prove for a hint, see `explain/Hints.ts`. */
export type Condition =
  | "always" // The anomaly itself proves it.
  | "unaware" // A write had not reached the node that answered.
  | "lost" // A write never reached it, and the last attempts to send it were lost.
  | "unsent" // A write never reached it, although no message was lost.
  | "skipped" // Likewise, but the writer sent later values to that node.
  | "arrived" // A message with the value reached it.
  | "forgotten" // A restart erased the write.
  | "unread" // A restart erased the write, and the node has a disk.
  | "repeated" // A node received the same request twice.
  | "interleaved" // A node began to handle a request before it had answered another.
  | "unanswered" // A request got no reply, although there was no fault.
  | "apart" // The operations went to different nodes.
  | "cutOff" // A message from or to a node was lost while a client waited for that node.
  | "shortfall" // A total is too low.
  | "surplus" // A total is too high.
  | "rounded" // A number is too large for a double.
  | "rewound" // The reply to a poll begins before the offset that was asked for.
  | "lowered" // A client committed the offset that is listed, after a greater one or at the same time.
  | "ordered" // Each record has one offset, and each offset one record.
  | "misplaced" // The record was sent to another log.

/** The hints for a write that a final read lacks. */
export const spreading: Questions = {
  lost: ["The network may lose any message, and also the next attempt. Until when does the sender keep trying?"],
  unsent: ["To which nodes does a node send what a client told it, and do those pass it on?"],
  skipped: [
    "Later values were sent to the node that lacks this one. What decides which values a node still has to send?"
  ]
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

export const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(3)} s`
