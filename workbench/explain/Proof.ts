/** The part of a run that a checker names: the requests of the clients, and the replies that cannot be right. */
import { isMalformed } from "../checkers/Composite.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { same } from "../data/JsonValue.ts"
import type { Call } from "../record/History.ts"
import type { Traced } from "../record/Trace.ts"
import { endOf, type Run } from "./IndexedRun.ts"

export interface Proof {
  /** The operations that the checker names, those of them that change something, and those that are wrong. */
  readonly calls: ReadonlyArray<Call>
  readonly changing: ReadonlyArray<Call>
  readonly blamed: ReadonlyArray<Call>
  /** The requests that must be shown, in order. */
  readonly requests: ReadonlyArray<Traced>
  /** The wrong replies, and the blamed requests that have no reply. */
  readonly wrong: ReadonlyArray<Traced>
  /** The last wrong reply. */
  readonly answer: Traced | undefined
  /** The requests before the answer of which its node may have had to know. */
  readonly writes: ReadonlyArray<Traced>
  /** 1 for the requests of T1. */
  readonly transactions: ReadonlyMap<Traced, number>
  /** The requests of an operation that got a malformed reply or none, which may be why no answer shows a value. */
  readonly unusable: ReadonlyArray<Traced>
  /** False for an example from a valid run, in which no reply is wrong. */
  readonly isProblem: boolean
  /** Whether the run has so few operations that all of them are worth reading. */
  readonly isSmall: boolean
}

export const make = (run: Run, anomaly: Anomaly, isProblem: boolean): Proof => {
  const { replyTo } = run.trace
  const { blames, calls: types } = Finding.description(anomaly)
  const main = run.calls.filter(({ invocation }) => invocation.final !== true)
  const isSmall = main.length <= fewOperations && run.journal.length <= fewEntries
  const named = [...new Set(anomaly.operations.flatMap(({ index }) => run.callAt(index) ?? []))]
  const calls = [...new Set([...named.slice(0, maxNamed - 1), ...named.slice(-1), ...writerOf(run, anomaly)])]
  const blamed = isProblem ? blamedOf(anomaly, calls) : []

  /** An operation of a log's client is several requests, and the next operation may begin in the same instant. */
  const requestsOf = (call: Call): ReadonlyArray<Traced> => {
    const all = run.requestsOf(call)
    const asked = all.filter((each) => (types ?? [call.invocation.f]).includes(typeOf(each)))
    const own = asked.filter((each, at) => at === 0 || each.sent < endOf(call) || typeOf(each) !== typeOf(asked[0]!))
    return call.completion?.type === "ok" && own.length > 0 ? own : all
  }
  /** Of several requests, the last that shows the anomaly is wrong: it failed, or it is the read. */
  const wrong = inOrder(blamed.flatMap((call) => requestsOf(call).slice(-1)).map((each) => replyTo(each) ?? each))
  const answer = wrong.findLast((each) => run.nodes.includes(each.message.src))

  const changing = calls.filter((call) => isWrite(run, call))
  // A counter's proof names no addition, but in a small run each is worth following.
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
    calls,
    changing,
    blamed,
    requests: inOrder([...new Set([...calls.flatMap(requestsOf), ...unusable])]),
    wrong,
    answer,
    writes: inOrder(writes ?? []),
    transactions: new Map(
      anomaly.finding?.transactions?.flatMap((entry, at) => {
        const call = run.callAt(entry)
        return call === undefined ? [] : requestsOf(call).map((request) => [request, at + 1] as const)
      })
    ),
    unusable,
    isProblem,
    isSmall
  }
}

/** The limits of a small run: its operations before the final phase, and the entries of its journal. */
const fewOperations = 12
const fewEntries = 20_000

/** A proof may name thousands of operations that all failed alike. */
const maxNamed = 10

const typeOf = ({ message }: Traced): string => message.body.type

const inOrder = (all: ReadonlyArray<Traced>) => all.toSorted((left, right) => left.position - right.position)

export const isWrite = ({ workload: { added, rewritten, written } }: Run, { invocation }: Call): boolean =>
  (written ?? rewritten)?.(invocation)[0] !== undefined || added?.(invocation) !== undefined

/** The operation that wrote the value which an anomaly is about. */
const writerOf = ({ calls, workload }: Run, { about }: Anomaly): ReadonlyArray<Call> =>
  about === undefined
    ? []
    : calls
        .filter((call) =>
          workload.written?.(call.invocation).some(({ key, value }) => key === undefined && same(value, about))
        )
        .slice(-1)

const blamedOf = (anomaly: Anomaly, calls: ReadonlyArray<Call>): ReadonlyArray<Call> => {
  const { blames } = Finding.description(anomaly)
  const { entry = anomaly.operations.at(-1)?.index } = anomaly.finding ?? {}
  // If final reads disagree, the writes before them are not to blame.
  const finals = blames === "all" ? calls.filter(({ invocation }) => invocation.final === true) : []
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
