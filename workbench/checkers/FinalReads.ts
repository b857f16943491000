/** The reads at the end of a test, after faults were healed and the nodes had time to agree. */
import { Equal, Predicate } from "effect"
import { found } from "./findings/Finding.ts"
import {
  type Call,
  type ClientBinding,
  type ClientOperation,
  entries,
  type History,
  nodeName,
  threadIndex
} from "../record/History.ts"
import { callsWhere } from "./callsWhere.ts"
import { errorText } from "./Composite.ts"
import { abridge } from "../data/DisplayText.ts"
import { isTimedOutAt } from "./Silences.ts"
import type { Anomaly } from "./Verdict.ts"

/** Whether an entry completes a final read successfully. */
export const isFinalRead = ({ f, final, type }: ClientOperation): boolean =>
  f === "read" && final === true && type === "ok"

/**
 * Reports final reads that failed (`unanswered-final-read`) and were not repeated by their client. The state of that
 * node was not checked.
 */
export const unansweredFinalReads = (history: History, options: ClientBinding): ReadonlyArray<Anomaly> => {
  const reads = callsWhere(history, ({ invocation }) => invocation.final === true)
  const isRepeated = ({ invocation: read }: Call, index: number) =>
    reads
      .slice(index + 1)
      .some(
        ({ invocation }) =>
          threadIndex(invocation, options) === threadIndex(read, options) && Equal.equals(invocation.value, read.value)
      )
  return reads
    .filter((read, index) => read.completion?.type !== "ok" && !isRepeated(read, index))
    .map((call) => {
      const node = nodeName(call.invocation, options)
      const error = call.completion && answeredError(call.completion, node)
      return found({ kind: "unanswered-final-read", node, ...(error && { error }) }, entries(call))
    })
}

/** The error of an operation, unless its client only gave up waiting for `node`. */
const answeredError = (completion: ClientOperation, node: string): string | undefined => {
  const hasError = Array.isArray(completion.error) || Predicate.isString(completion.error)
  return hasError && !isTimedOutAt(node, completion) ? abridge(errorText(completion), 200) : undefined
}
