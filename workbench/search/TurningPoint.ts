/** The result of a search for the moment at which a run went wrong: when it was, and what happened then. */
import { Effect, Schema } from "effect"
import { versioned } from "../data/versioned.ts"
import * as Bodies from "../data/Bodies.ts"
import { truncate } from "../data/DisplayText.ts"
import * as EvidenceText from "../explain/EvidenceText.ts"
import * as Trace from "../record/Trace.ts"
import type { Traced } from "../record/Trace.ts"
import { Transfer, transferOf } from "../record/Transfers.ts"
import { allNodes, type ClientBinding } from "../record/History.ts"
import { fromText } from "../data/ExactNumber.ts"
import { list } from "../data/list.ts"
import * as FaultsInForce from "../record/FaultsInForce.ts"
import { isClient } from "../record/isClient.ts"
import type { TestOptions } from "../run/TestOptions.ts"
import type { TestRecord } from "../run/TestProgram.ts"
import type { Future } from "../world/time/Seeds.ts"
import { type Found, type Options, pinpoint, Rise, Share } from "./pinpoint.ts"

/**
 * How a run failed. Times are in nanoseconds of the history.
 *
 * - `name`, `about`: its first anomaly, and the values concerned, if any.
 * - `writtenNanos`: when a client began to write the first of these values.
 * - `readNanos`: when the node that lacks a value returned it for the last time.
 */
export const Failure = Schema.Struct({
  name: Schema.String,
  about: Schema.Array(Schema.String),
  writtenNanos: Schema.optionalKey(Schema.Finite),
  readNanos: Schema.optionalKey(Schema.Finite)
})
export interface Failure extends Schema.Schema.Type<typeof Failure> {}

/** An event of the stretch: a fault, the fate of a message, or a client's request. Only old results have `arrived`. */
const Event = Schema.Union([
  Schema.Struct({ kind: Schema.Literals(["crashed", "began", "ended"]), fault: FaultsInForce.FaultInForce }),
  Schema.Struct({
    kind: Schema.Literals(["lost", "held", "asked", "arrived"]),
    transfer: Transfer,
    inFlight: Schema.optionalKey(Transfer)
  })
])
type Event = typeof Event.Type

/**
 * Times are in nanoseconds of the history.
 *
 * - `causes`: the faults, the lost or held message, and the request of the stretch. Absent in files that were stored
 * without them.
 * - `text`: the result, and the first of these events if there is one. No code parses it.
 * - `events`: a line for each fault and message of the stretch.
 */
export const TurningPoint = Schema.Struct({
  failure: Failure,
  verdict: Rise,
  from: Schema.Finite,
  to: Schema.Finite,
  shares: Schema.Array(Share),
  isCutOff: Schema.optionalKey(Schema.Boolean),
  causes: Schema.optionalKey(Schema.Array(Event)),
  text: Schema.Array(Schema.String),
  events: Schema.Array(Schema.String)
})
export interface TurningPoint extends Schema.Schema.Type<typeof TurningPoint> {}

/** The file beside a run that holds the result. */
export const fileName = "pinpoint.json"
const Stored = fromText(versioned({ name: "pinpoint", version: 2, since: "0.3.0" }, TurningPoint))
export const encode = Schema.encodeSync(Stored)
export const decode = Schema.decodeOption(Stored)

/** The run in which the search took place. */
export type Run = Pick<TestRecord, "history" | "journal" | "originNanos"> &
  ClientBinding &
  Pick<TestOptions, "changePoints" | "faults" | "interventions" | "operations" | "schedule">

/** Searches a run that failed. `fails` runs a future and tells whether it fails in the same way. */
export const find = Effect.fn("TurningPoint.find")(function* <E, R>(
  failure: Failure,
  run: Run,
  fails: (future: Future) => Effect.Effect<boolean, E, R>,
  options: Options<TurningPoint>
) {
  const { history, journal, originNanos } = run
  const times = [...journal.map(({ timeNanos }) => timeNanos), ...history.map(({ time }) => time + originNanos)]
  const onFound = (found: Found) => options.onFound(make(failure, found, run))
  return make(failure, yield* pinpoint(times, fails, { ...options, onFound }, earliest(failure) + originNanos), run)
})

/** A value cannot be lost before it is written, or while its node still returns it. */
const earliest = ({ readNanos, writtenNanos }: Failure): number => readNanos ?? writtenNanos ?? Number.NEGATIVE_INFINITY

/** Describes the result of a search. */
export const make = (
  failure: Failure,
  { high, isCutOff = false, low, shares, verdict }: Found,
  run: Run
): TurningPoint => {
  const { changePoints, originNanos } = run
  const end = high.atNanos - originNanos
  const from = Math.min(end, Math.max(low.atNanos - originNanos, earliest(failure)))
  const trace = Trace.make(run)
  // A message sent in the stretch takes effect on arrival. With random priorities, that may be much later.
  const to = trace.messages.reduce(
    (last, { received = 0, sent }) =>
      changePoints === undefined && from <= sent && sent < end ? Math.max(last, received) : last,
    end
  )
  const { about, name } = failure
  const failed =
    name === "lost" ? "lost the same value" : `failed in the same way (${[name, ...about.slice(0, 1)].join(", ")})`
  const between = `between ${from < 0 ? "the setup" : seconds(from, Math.floor)} and ${seconds(to, Math.ceil)}`
  const replays =
    `Replays that switched to other random numbers before this interval ${failed} ${low.fails} of ${low.of} times` +
    (high.of === 0 ? "." : `; after it, ${high.fails} of ${high.of} times.`)
  const result = {
    stretch: `The run went wrong ${between}. ${replays}`,
    always: `${subjectOf(run)} ${low.fails === low.of ? "always" : "nearly always"} fails: of ${low.of} replays from the start, ${amount(low)} ${failed}.`,
    nowhere: `No single moment decided the run, but failure became more likely ${between}. ${replays}`
  }[verdict]
  const isExplained = verdict === "stretch" && end - from < longestExplained
  const { causes, events } = happened({ from, end, to, trace, isExplained }, failure, run)
  return {
    failure,
    verdict,
    from,
    to,
    shares: shares.map((share) => ({ ...share, atNanos: share.atNanos - originNanos })),
    isCutOff,
    causes,
    text: [
      isCutOff ? `${result} The search was cut off before it could narrow this down.` : result,
      ...causes.slice(0, 1).map(sentence)
    ],
    events: verdict === "always" ? [] : events
  }
}

const amount = ({ fails, of }: Share): string => (fails === of ? "all" : fails === 0 ? "none" : String(fails))

const seconds = (nanos: number, round: (millis: number) => number): string =>
  `${(round(nanos / 1e6) / 1000).toFixed(3)} s`

/** The subject of the sentence "… always fails": the program, or the program with its schedule or script. */
const subjectOf = ({ interventions, operations, schedule }: Run): string =>
  schedule !== undefined
    ? "With its messages in this order, this program"
    : interventions !== undefined || operations !== undefined
      ? "With these operations and faults, this program"
      : "This program"

/** The result in lines. `smallest` are the steps of the smallest run, for a program that always fails. */
export const lines = ({ events, text, verdict }: TurningPoint, smallest?: ReadonlyArray<string>) => [
  ...text,
  ...events.map((event) => `  ${event}`),
  ...(verdict === "always" && smallest !== undefined
    ? ["The smallest run that fails:", ...smallest.map((step) => `  ${step}`)]
    : [])
]

/** In nanoseconds. In a longer stretch, too much happened to tell what mattered. */
const longestExplained = 1e9

/** `to` is the time at which the messages of the stretch had arrived. */
interface Stretch {
  readonly from: number
  readonly end: number
  readonly to: number
  readonly trace: Trace.Trace
  readonly isExplained: boolean
}

/** The faults of a stretch and, if it is short enough, its messages. What the messages of nodes say does not matter. */
const happened = ({ end, from, isExplained, to, trace }: Stretch, { writtenNanos }: Failure, run: Run) => {
  const faults = FaultsInForce.make(run.history)({ from, to: end, nodes: new Set(allNodes(run)) })
  if (!isExplained) {
    return { causes: [], events: faults.slice(0, maxLines).map(EvidenceText.faultLine) }
  }
  const isWithin = (last: number, ...times: ReadonlyArray<number | undefined>) =>
    times.some((time = Number.NaN) => from <= time && time <= last)
  const { fateOf, messages } = trace
  // With random priorities, a message may be held back at any moment until it arrives.
  const [held] = messages
    .filter((each) => run.changePoints !== undefined && each.sent < from && each.received! > to)
    .toSorted((left, right) => delayOf(right) - delayOf(left))
  const within = messages.filter((each) => isWithin(end, each.sent, each.received) && !isSetup(each))
  const lost = within.filter((each) => fateOf(each).kind === "lost")
  // Names a request about another value only if there is exactly one. Futures share only some events at `end`.
  const requests = within.filter(({ message }) => isClient(message.src))
  const others = requests.filter(({ sent }) => sent < end)
  const asked = requests.find(({ sent }) => sent === writtenNanos) ?? (others.length === 1 ? others[0] : undefined)
  const inFlight = asked && inFlightAt(asked, messages)
  const crashes = FaultsInForce.crashes(run.history)
  const stored = (each: Traced): Transfer => transferOf(trace, each)
  const causes: ReadonlyArray<Event | undefined> = [
    ...faults
      .filter((fault) => isWithin(end, fault.from, fault.to))
      .map((fault): Event => {
        const isCrash = fault.nodes.length > 0 && fault.nodes.every((node) => crashes.get(node)?.includes(fault.from))
        return { kind: fault.from < from ? "ended" : isCrash ? "crashed" : "began", fault }
      }),
    lost[0] && { kind: "lost", transfer: stored(lost[0]) },
    held && { kind: "held", transfer: stored(held) },
    asked && { kind: "asked", transfer: stored(asked), ...(inFlight && { inFlight: stored(inFlight) }) }
  ]
  const shown = messages.filter((each) => each === held || (isWithin(to, each.sent, each.received) && !isSetup(each)))
  const named = new Set([held, asked, ...lost])
  return {
    causes: causes.filter((cause) => cause !== undefined),
    events: [
      ...faults.map(EvidenceText.faultLine),
      ...shown
        .toSorted((left, right) => Number(named.has(right)) - Number(named.has(left)))
        .slice(0, maxLines)
        .toSorted((left, right) => left.message.id - right.message.id)
        .map((each) => EvidenceText.transferLine(stored(each))),
      ...(shown.length > maxLines ? [`… ${shown.length - maxLines} more messages …`] : [])
    ]
  }
}

const maxLines = 12

const isSetup = ({ message }: Traced): boolean => /^(init|topology)(_ok)?$/.test(Bodies.decode(message.body).type)

/** The latest message between the asked node and another server that was in flight when the request arrived. */
const inFlightAt = ({ message: { dest: node }, received: time = 0 }: Traced, all: ReadonlyArray<Traced>) =>
  all.findLast(
    (each) =>
      each.sent < time &&
      each.received! > time &&
      Trace.isBetweenServers(each) &&
      [each.message.src, each.message.dest].includes(node)
  )

const sentence = (cause: Event): string => {
  switch (cause.kind) {
    case "crashed":
      return `Then ${list(cause.fault.nodes)} crashed.`
    case "began":
      return `Then ${cause.fault.description}.`
    case "ended":
      return `Until then ${cause.fault.description}.`
    case "lost":
      return `The ${nameOf(cause.transfer)} at ${seconds(cause.transfer.sent, Math.round)} was lost.`
    case "held":
      return `The ${nameOf(cause.transfer)} was held back for ${(delayOf(cause.transfer) / 1e6).toFixed(0)} ms.`
    case "arrived":
    case "asked": {
      const { body, dest } = cause.transfer.message
      const { fields, type } = Bodies.decode(body)
      const request = [type, ...Object.values(fields).map((field) => JSON.stringify(field))].join(" ")
      const meanwhile = cause.inFlight === undefined ? "" : ` while the ${nameOf(cause.inFlight)} was in flight`
      return `${dest} was asked to ${truncate(request, 60)}${meanwhile}.`
    }
  }
}

const nameOf = ({ message: { body, dest, src } }: Transfer): string =>
  `${Bodies.decode(body).type} message from ${src} to ${dest}`.trimStart()

const delayOf = ({ received, sent }: Transfer | Traced): number => received! - sent
