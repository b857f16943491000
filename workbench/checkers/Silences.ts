/** Finds kinds of requests that a node never answered again, from some time to the end of a test. */
import { Function } from "effect"
import { decode } from "../data/Bodies.ts"
import { maxOf, minOf } from "../data/Extremes.ts"
import { list } from "../data/list.ts"
import { isStandstill, periods as faultsOf } from "../record/FaultsInForce.ts"
import { type Call, calls, type ClientBinding, entries, type History, nodeName } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import * as Trace from "../record/Trace.ts"
import { excuses, meets } from "./Composite.ts"
import { found } from "./findings/Finding.ts"
import type { Anomaly } from "./Verdict.ts"

/** The last operations of one kind at a node, which all timed out, and the time of its last such answer, or 0. */
interface Silence {
  readonly f: string
  readonly node: string
  readonly answeredAt: number
  readonly hasSucceeded: boolean
  readonly timedOut: ReadonlyArray<Call>
}

/** One sentence for each kind, with the times and the nodes. A fault of the network may explain the silence. */
export const remarks = (record: Trace.Source & { history: History }, binding: ClientBinding): ReadonlyArray<string> =>
  Array.from(byKind(record.history, binding), ([f, silences]) => {
    const inTime = hasLateReply(record, silences) ? " in time" : ""
    const periods = together(silences).map((some) => {
      const lastAnswer = Math.ceil(maxOf(some.map(({ answeredAt }) => answeredAt)) / 1e8)
      const firstOpen = Math.floor(minOf(some.map(({ timedOut }) => beganAt(timedOut[0]!))) / 1e8)
      const from = (lastAnswer > 0 ? lastAnswer : firstOpen) / 10
      return `from ${from} s to the end at ${list(some.map(({ node }) => node).toSorted())}`
    })
    const count = silences.flatMap(({ timedOut }) => timedOut).length
    return `No ${f} was answered${inTime} ${periods.join(", nor ")}: ${count} timed out.`
  })

/** Whether a node did reply to a request of its silence, after the client had given up. */
const hasLateReply = (record: Trace.Source, silences: ReadonlyArray<Silence>): boolean => {
  const { messages, replyTo } = traceOf(record)
  const isOf = ({ message, sent }: Trace.Traced, { f, node, timedOut }: Silence) =>
    message.dest === node && sent >= beganAt(timedOut[0]!) && decode(message.body).type === f
  return messages.some(
    (each) =>
      isClient(each.message.src) && silences.some((silence) => isOf(each, silence)) && replyTo(each) !== undefined
  )
}

const traceOf = Function.memoize(Trace.make)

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
  error === "net-timeout" || (typeof error === "string" && error.startsWith("indeterminate: timeout: no reply to "))

/**
 * The silences of each kind. The last request of a single node may just have been lost, so it is no silence. Neither
 * are requests during which the node was down or paused.
 */
const byKind = (history: History, binding: ClientBinding): ReadonlyMap<string, ReadonlyArray<Silence>> => {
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

const minTimeouts = 2

const isAnswered = ({ completion }: Call): boolean => !isTimedOut(completion!)

/** Groups the nodes that fell silent together: they all gave their last answer before any of them left one open. */
const together = (silences: ReadonlyArray<Silence>): ReadonlyArray<ReadonlyArray<Silence>> => {
  const first = minOf(silences.map(({ answeredAt, timedOut }) => Math.max(answeredAt, beganAt(timedOut[0]!))))
  const later = silences.filter(({ answeredAt }) => answeredAt > first)
  return silences.length === 0 ? [] : [silences.filter((each) => !later.includes(each)), ...together(later)]
}

const beganAt = ({ invocation }: Call): number => invocation.time
