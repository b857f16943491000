/** The part of a run that a checker names: the requests of the clients, and the replies that cannot be right. */
import { decode } from "../data/Bodies.ts"
import { isMalformed } from "../checkers/Composite.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { maxOf } from "../data/Extremes.ts"
import { same } from "../data/JsonValue.ts"
import type { Call } from "../record/History.ts"
import type { Traced } from "../record/Trace.ts"
import type { Written } from "../workloads/Workload.ts"
import { endOf, type Run } from "./IndexedRun.ts"

/** The key and the values that an anomaly is about. */
export interface Named {
  readonly key?: unknown
  readonly values: ReadonlyArray<unknown>
}

export interface Proof {
  readonly named: Named
  /** The operations that the checker names or that wrote `named`; `changing` are their writes, `blamed` the wrong. */
  readonly calls: ReadonlyArray<Call>
  readonly changing: ReadonlyArray<Call>
  readonly blamed: ReadonlyArray<Call>
  /** The requests that must be shown, in order. */
  readonly requests: ReadonlyArray<Traced>
  /** The wrong replies, and the blamed requests that have no reply. */
  readonly wrong: ReadonlyArray<Traced>
  /** The last wrong reply. */
  readonly answer: Traced | undefined
  /** Whether a message was sent early enough to explain the anomaly: not after the last blamed operation's end. */
  readonly isInTime: (traced: Traced) => boolean
  /** The requests that arrived before `answer` was sent, and whose effect that reply may have had to show. */
  readonly writes: ReadonlyArray<Traced>
  /** For each request of a transaction, the transaction's number in the text: 1 for T1. */
  readonly transactions: ReadonlyMap<Traced, number>
  /** Pairs of transactions' numbers, of which the first read a key without the second's write. */
  readonly misses: ReadonlyArray<{ readonly from: number; readonly to: number }>
  /** The requests of an operation that got a malformed reply or no reply, which may be why a value is missing. */
  readonly unusable: ReadonlyArray<Traced>
  /** False for an example from a valid run, in which no reply is wrong. */
  readonly isProblem: boolean
  /** Whether the run has so few operations that all of them are worth reading. */
  readonly isSmall: boolean
}

export const make = (run: Run, anomaly: Anomaly, isProblem: boolean, named: Named = namedIn(anomaly)): Proof => {
  const { replyTo } = run.trace
  const { blames, calls: types } = Finding.description(anomaly)
  const main = run.calls.filter((call) => !run.isFinal(call))
  const isSmall = main.length <= fewOperations && run.journal.length <= fewEntries
  const cited = [...new Set(anomaly.operations.flatMap(({ index }) => run.callAt(index) ?? []))]
  const passing = passingPoll(run, anomaly, cited[0])
  const own = passing ? [cited[0]!, passing] : [...cited.slice(0, maxNamed - 1), ...cited.slice(-1)]
  const writers = run.calls.filter((call) =>
    run.workload.written?.(call.invocation).some((each) => isNamed(named, each))
  )
  const calls = [...new Set([...own, ...writers.slice(-3)])]
  const blamed = !isProblem ? [] : passing ? [passing] : blamedOf(run, anomaly, [...new Set(own)])

  /** An operation on a log takes several requests, and the next operation may begin in the same instant. */
  const requestsOf = (call: Call): ReadonlyArray<Traced> => {
    const all = run.requestsOf(call)
    const asked = all.filter((each) => (types ?? [call.invocation.f]).includes(typeOf(each)))
    const own = asked.filter((each, at) => at === 0 || each.sent < endOf(call) || typeOf(each) !== typeOf(asked[0]!))
    return call.completion?.type === "ok" && own.length > 0 ? own : all
  }
  /** The request to blame: the last one of the type that shows the anomaly, or else the operation's last request. */
  const wrongOf = (call: Call) =>
    requestsOf(call).findLast((each) => typeOf(each) === types?.at(-1)) ?? requestsOf(call).slice(-1)
  const wrong = inOrder(blamed.flatMap(wrongOf).map((each) => replyTo(each) ?? each))
  const answer = wrong.findLast((each) => run.nodes.includes(each.message.src))
  // An operation without a reply goes wrong when its client gives up.
  const timeouts = blamed.filter((call) => [wrongOf(call)].flat().every((each) => replyTo(each) === undefined))
  const givenUp = blamed.length === 0 ? Infinity : maxOf(timeouts.map(endOf))

  const changing = calls.filter((call) => isWrite(run, call) && !isConjectured(anomaly.finding, call))
  // A counter's proof names no addition, but in a small run every addition is worth following.
  const candidates = [
    types === undefined ? changing : calls,
    isSmall ? main.filter((call) => isWrite(run, call)) : [],
    blames === "all" ? calls : []
  ]
  const last = answer ?? (isProblem ? undefined : calls.flatMap(requestsOf).at(-1))
  const isEarlier = (request: Traced) =>
    last !== undefined && replyTo(request) !== last && (request.receivedAt ?? Infinity) < last.position
  const writes = candidates.map((some) => some.flatMap(requestsOf).filter(isEarlier)).find(({ length }) => length > 0)

  const isSuspect = isProblem && (isSmall || (blamed.length === 0 && run.periods.length === 0))
  const failed = isSuspect ? run.calls.find((call) => isUnusable(run, call)) : undefined
  const unusable = failed === undefined ? [] : requestsOf(failed)
  return {
    named,
    calls,
    changing,
    blamed,
    requests: inOrder([...new Set([...calls.flatMap(requestsOf), ...unusable])]),
    wrong,
    answer,
    isInTime: ({ position, sent }) => position <= (answer?.position ?? -1) || sent <= givenUp,
    writes: inOrder(writes ?? []),
    transactions: new Map(
      anomaly.finding?.transactions?.flatMap((entry, at) => {
        const call = run.callAt(entry)
        return call === undefined ? [] : requestsOf(call).map((request) => [request, at + 1] as const)
      })
    ),
    misses: missesIn(anomaly),
    unusable,
    isProblem,
    isSmall
  }
}

/** The limits of a small run: its operations before the final phase, and the entries of its journal. */
const fewOperations = 12
const fewEntries = 20_000

/** The maximum number of operations taken from an anomaly, which may name thousands that all failed alike. */
const maxNamed = 10

/** Whether a call is a failed addition that would explain a total. It is shown, but nothing is concluded from it. */
const isConjectured = (finding: Anomaly["finding"], { completion }: Call): boolean =>
  (finding?.kind === "impossible-read" || finding?.kind === "final-read-unacceptable") &&
  (finding.failed?.some(({ entry }) => entry === completion?.index) ?? false)

const missesIn = ({ finding }: Anomaly): Proof["misses"] =>
  finding !== undefined && "steps" in finding
    ? finding.steps.filter((step) => "relation" in step && step.relation === "rw")
    : []

const typeOf = (traced: Traced): string => decode(traced.message.body).type

const inOrder = (all: ReadonlyArray<Traced>) => all.toSorted((left, right) => left.position - right.position)

export const isWrite = ({ workload: { added, rewritten, written } }: Run, { invocation }: Call): boolean =>
  (written ?? rewritten)?.(invocation)[0] !== undefined || Boolean(added?.(invocation))

const namedIn = ({ about, finding }: Anomaly): Named => {
  const facts: Partial<Record<"key" | "value" | "from" | "to", unknown> & Lists> = { value: about, ...finding }
  const { from, key, reads = [], to, value, values = [] } = facts
  const all = [value, from, to, ...values.slice(0, 2), ...reads.map(({ read }) => read)]
  return { key, values: all.filter((each) => each !== undefined) }
}

type Lists = { values: ReadonlyArray<unknown>; reads: ReadonlyArray<{ node: string; read?: unknown }> }

export const isNamed = (named: Named, { key, value }: Written): boolean =>
  same(key, named.key) && named.values.some((each) => same(each, value))

/**
 * Finds the first poll that skipped a missing record: it asked for the record's offset or an earlier offset, and
 * returned a later record. Falls back to the last empty poll of the final phase, by which time every record must be
 * visible.
 */
const passingPoll = (run: Run, { finding }: Anomaly, send: Call | undefined): Call | undefined => {
  if (send === undefined || (finding?.kind !== "lost-record" && finding?.kind !== "unseen")) {
    return undefined
  }
  const replyOf = (request: Traced | undefined) => decode((request && run.trace.replyTo(request)?.message.body) ?? {})
  const offset = replyOf(run.requestsOf(send).at(-1)).integerAt("offset")
  if (offset === undefined) {
    return undefined
  }
  const { key } = finding
  const asksFor = ({ message }: Traced) => (decode(message.body).integerAt("offsets", key) ?? Infinity) <= offset
  const passes = (request: Traced) =>
    asksFor(request) && (replyOf(request).integerAt("msgs", key, -1, 0) ?? offset) > offset
  const isEmpty = (request: Traced) => asksFor(request) && replyOf(request).at("msgs", key, 0) === undefined
  const ownRequests = (call: Call) => run.requestsOf(call).filter((each) => typeOf(each) === call.invocation.f)
  const succeeded = run.calls.filter(({ completion }) => completion?.type === "ok")
  return (
    succeeded.find((call) => ownRequests(call).some(passes)) ??
    succeeded.findLast((call) => run.isFinal(call) && ownRequests(call).some(isEmpty))
  )
}

const blamedOf = (run: Run, anomaly: Anomaly, calls: ReadonlyArray<Call>): ReadonlyArray<Call> => {
  const { blames } = Finding.description(anomaly)
  const { entry = anomaly.operations.at(-1)?.index } = anomaly.finding ?? {}
  // If final reads disagree, the writes before them are not to blame.
  const finals = blames === "all" ? calls.filter(run.isFinal) : []
  return (finals.length > 1 ? finals : calls).filter(({ completion, invocation }) =>
    blames === undefined ? completion?.index === entry || invocation.index === entry : blames === "all"
  )
}

/** Whether a reply was malformed, or a request arrived and was never answered. */
const isUnusable = ({ requestsOf, trace }: Run, call: Call): boolean =>
  call.completion !== undefined &&
  call.completion.type !== "ok" &&
  (isMalformed(call.completion) ||
    requestsOf(call).some((request) => request.received !== undefined && trace.replyTo(request) === undefined))
