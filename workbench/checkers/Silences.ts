/** Finds kinds of requests that a node never answered again, from some time to the end of a test. */
import { maxOf } from "../data/Extremes.ts"
import { isStandstill, periods as faultsOf } from "../record/FaultsInForce.ts"
import {
  type Call,
  calls,
  type ClientBinding,
  type ClientOperation,
  entries,
  type History,
  nodeName
} from "../record/History.ts"
import { errorText, excuses, meets } from "./Composite.ts"
import { found } from "./findings/Finding.ts"
import type { Anomaly } from "./Verdict.ts"

/** The last operations of one kind at a node, which all timed out, and the time of its last such answer, or 0. */
export interface Silence {
  readonly f: string
  readonly node: string
  readonly answeredAt: number
  readonly hasSucceeded: boolean
  readonly timedOut: ReadonlyArray<Call>
}

/**
 * `unknown-outcome`: the operations of a silence that no fault excuses. The start of the nodes excuses an operation
 * only if that kind has never succeeded at its node.
 */
export const warnings = (history: History, binding: ClientBinding, needsLeader = false): ReadonlyArray<Anomaly> =>
  [...byKind(history, binding)].flatMap(([f, silences]) => {
    const { isExcused, start } = excuses(history, needsLeader)
    const unexcused = silences
      .flatMap(({ hasSucceeded, timedOut }) =>
        timedOut.filter((call) => !isExcused(call) && (hasSucceeded || beganAt(call) > start))
      )
      .toSorted((left, right) => beganAt(left) - beganAt(right))
    const of = calls(history).filter(({ invocation }) => invocation.f === f).length
    const finding = { kind: "unknown-outcome", f, count: unexcused.length, of, error: "net-timeout" } as const
    return unexcused.length === 0 ? [] : found(finding, entries(unexcused[0]!))
  })

/** Whether the client gave up without having received anything, not even an error or a malformed reply. */
export const isTimedOut = ({ error }: { readonly error?: unknown }): boolean =>
  error === "net-timeout" || (typeof error === "string" && error.startsWith(noReplyTo))

/** Whether the client gave up waiting for `node`, and did not get that node's own timeout of a call as an answer. */
export const isTimedOutAt = (node: string, completion: ClientOperation): boolean =>
  errorText(completion) === "net-timeout" ||
  String(completion.error).startsWith(`${noReplyTo}${completion.f} from ${node} `)

/** The client of a counter records every error as a text, as in Maelstrom. So only this text marks its timeouts. */
const noReplyTo = "indeterminate: timeout: no reply to "

/**
 * The silences of each kind. The last request of a single node may just have been lost, so it is no silence. Neither
 * are requests during which the node was down or paused.
 */
export const byKind = (history: History, binding: ClientBinding): ReadonlyMap<string, ReadonlyArray<Silence>> => {
  const ended = history.some(isTimedOut) ? calls(history).filter(({ completion }) => completion !== undefined) : []
  const standstills = ended.length === 0 ? [] : faultsOf(history).filter(isStandstill)
  const wasRunning = (call: Call) => !standstills.some((fault) => meets(call, fault, binding))
  const alike = Map.groupBy(ended, ({ invocation }) => `${invocation.f} ${nodeName(invocation, binding)}`)
  const silences = [...alike.values()].flatMap((all): Silence | [] => {
    const answeredAt = maxOf([0, ...all.filter(isAnswered).map(({ completion }) => completion!.time)])
    const [{ invocation }, timedOut] = [all[0]!, all.slice(all.findLastIndex(isAnswered) + 1)]
    const node = nodeName(invocation, binding)
    const hasSucceeded = all.some(({ completion }) => completion!.type === "ok")
    return timedOut.filter(wasRunning).length < minTimeouts
      ? []
      : { f: invocation.f, node, answeredAt, hasSucceeded, timedOut }
  })
  return Map.groupBy(silences, ({ f }) => f)
}

export const minTimeouts = 2

const isAnswered = ({ completion }: Call): boolean => !isTimedOut(completion!)

const beganAt = ({ invocation }: Call): number => invocation.time
