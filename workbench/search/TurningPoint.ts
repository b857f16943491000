/** The result of a search for the moment at which a run went wrong: when it was, and what may have caused it. */
import { Effect, Schema } from "effect"
import { payloadOf } from "../../src/protocol/Message.ts"
import { truncate } from "../../src/protocol/Text.ts"
import * as StoredFormat from "../../src/services/StoredFormat.ts"
import * as EvidenceText from "../explain/EvidenceText.ts"
import { isBetweenServers, pair, parsed, type RawTransfer, Transfer } from "../record/Transfers.ts"
import { allNodes, type ClientBinding } from "../record/History.ts"
import { fromText } from "../data/ExactNumber.ts"
import { list } from "../data/list.ts"
import * as FaultsInForce from "../record/FaultsInForce.ts"
import { isClient } from "../record/isClient.ts"
import type { TestOptions } from "../run/TestOptions.ts"
import type { TestRecord } from "../run/TestProgram.ts"
import type { Future } from "../world/time/Seeds.ts"
import { type Found, type Options, pinpoint, Share, Verdict } from "./pinpoint.ts"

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

/** An event that may have decided the run: a fault, the fate of a message, or a client's request. */
const Cause = Schema.Union([
  Schema.Struct({ kind: Schema.Literals(["crashed", "began", "ended"]), fault: FaultsInForce.FaultInForce }),
  Schema.Struct({
    kind: Schema.Literals(["lost", "held", "asked", "arrived"]),
    transfer: Transfer,
    inFlight: Schema.optionalKey(Transfer)
  })
])
type Cause = typeof Cause.Type

/**
 * Times are in nanoseconds of the history.
 *
 * - `causes`: the most likely one first. Absent in files that were stored without them.
 * - `text`: the result, and the first cause if there is one. No code parses it.
 * - `events`: a line for each fault and message of the stretch.
 */
export const TurningPoint = Schema.Struct({
  failure: Failure,
  verdict: Verdict,
  from: Schema.Finite,
  to: Schema.Finite,
  shares: Schema.Array(Share),
  isCutOff: Schema.optionalKey(Schema.Boolean),
  causes: Schema.optionalKey(Schema.Array(Cause)),
  text: Schema.Array(Schema.String),
  events: Schema.Array(Schema.String)
})
export interface TurningPoint extends Schema.Schema.Type<typeof TurningPoint> {}

/** The file beside a run that holds the result. */
export const fileName = "pinpoint.json"
const Stored = fromText(StoredFormat.versioned({ name: "pinpoint", version: 2, since: "0.3.0" }, TurningPoint))
export const encode = Schema.encodeSync(Stored)
export const decode = Schema.decodeOption(Stored)

/** The run in which the search took place. */
export type Run = Pick<TestRecord, "history" | "journal" | "originNanos"> &
  ClientBinding &
  Pick<TestOptions, "changePoints" | "interventions" | "operations" | "schedule">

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
  const transfers = pair(run.journal, originNanos)
  // A message sent in the stretch takes effect on arrival. With random priorities, that may be much later.
  const to = transfers.reduce(
    (last, { received = 0, sent }) =>
      changePoints === undefined && from <= sent && sent < end ? Math.max(last, received) : last,
    end
  )
  const { about, name } = failure
  const failed =
    name === "lost" ? "lost the same value" : `failed in the same way (${[name, ...about.slice(0, 1)].join(", ")})`
  const between = `between ${from < 0 ? "the setup" : seconds(from, Math.floor)} and ${seconds(to, Math.ceil)}`
  const replays =
    `Replays that switched to other random numbers before this interval ${failed} ${low.fails} of ${low.of} times; ` +
    `after it, ${high.fails} of ${high.of} times.`
  const result = {
    stretch: `The run went wrong ${between}. ${replays}`,
    always: `${subjectOf(run)} ${low.fails === low.of ? "always" : "nearly always"} fails: of ${low.of} replays from the start, ${amount(low)} ${failed}.`,
    nowhere: `No single moment decided the run, but failure became more likely ${between}. ${replays}`
  }[verdict]
  const isExplained = verdict === "stretch" && end - from < longestExplained
  const { causes, events } = happened({ from, end, to, transfers, isExplained }, failure, run)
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

/** `to` is the time at which the messages of the stretch had arrived. `transfers` are all messages of the run. */
interface Stretch {
  readonly from: number
  readonly end: number
  readonly to: number
  readonly transfers: ReadonlyArray<RawTransfer>
  readonly isExplained: boolean
}

/** The faults of a stretch and, if it is short enough to be explained, its messages and its ranked causes. */
const happened = ({ end, from, isExplained, to, transfers }: Stretch, { about }: Failure, run: Run) => {
  const faults = FaultsInForce.make(run.history)({ from, to: end, nodes: new Set(allNodes(run)) })
  if (!isExplained) {
    return { causes: [], events: faults.slice(0, maxLines).map(EvidenceText.faultLine) }
  }
  const isWithin = (last: number, ...times: ReadonlyArray<number | undefined>) =>
    times.some((time = Number.NaN) => from <= time && time <= last)
  const carriers = new Set(about.length === 0 ? [] : transfers.filter((each) => carries(each, about)))
  const reached = new Set(
    [...carriers].flatMap(({ message, received }) => (received === undefined ? [] : [message.dest]))
  )
  // With random priorities, a message may be held back at any moment until it arrives.
  const [held] = [...carriers]
    .filter((each) => run.changePoints !== undefined && each.sent < from && each.received! > to)
    .toSorted((left, right) => delayOf(right) - delayOf(left))
  const decisive = transfers.filter((each) => isWithin(end, each.sent, each.received) && !isSetup(each))
  const requests = decisive.filter(({ message: { body, src } }) => isClient(src) && body.in_reply_to === undefined)
  // A write may decide the run because the message that later carries its value has no chance to arrive.
  const lost =
    decisive.find((each) => each.received === undefined && (carriers.has(each) || requests.length === 0)) ??
    [...carriers].find(
      (each) => each.sent > end && !reached.has(each.message.dest) && requests.some((it) => carriers.has(it))
    )
  // Blames a request about another value only if there is exactly one. Futures share only some events at `end`.
  const others = requests.filter(({ sent }) => sent < end)
  const asked = requests.find((each) => carriers.has(each)) ?? (others.length === 1 ? others[0] : undefined)
  const inFlight = asked && inFlightAt(asked, transfers)
  const arrived = decisive.find((each) => carriers.has(each) && isBetweenServers(each) && isWithin(end, each.received))
  const crashes = FaultsInForce.crashes(run.history)
  const culpritOf = FaultsInForce.culprits(run.history)
  const explained = (each: RawTransfer): Transfer =>
    parsed(
      each,
      each.received === undefined ? culpritOf(each.message.src, each.message.dest, each.sent)?.description : undefined
    )
  const causes: ReadonlyArray<Cause | undefined> = [
    ...faults
      .filter((fault) => isWithin(end, fault.from, fault.to))
      .map((fault): Cause => {
        const isCrash = fault.nodes.length > 0 && fault.nodes.every((node) => crashes.get(node)?.includes(fault.from))
        return { kind: fault.from < from ? "ended" : isCrash ? "crashed" : "began", fault }
      }),
    lost && { kind: "lost", transfer: explained(lost) },
    held && { kind: "held", transfer: parsed(held) },
    asked && { kind: "asked", transfer: parsed(asked), ...(inFlight && { inFlight: parsed(inFlight) }) },
    arrived && { kind: "arrived", transfer: parsed(arrived) }
  ]
  const shown = transfers.filter(
    (each) => each === held || each === lost || (isWithin(to, each.sent, each.received) && !isSetup(each))
  )
  return {
    causes: causes.filter((cause) => cause !== undefined),
    events: [
      ...faults.map(EvidenceText.faultLine),
      ...shown
        .toSorted((left, right) => Number(carriers.has(right)) - Number(carriers.has(left)))
        .slice(0, maxLines)
        .toSorted((left, right) => left.message.id - right.message.id)
        .map((each) => EvidenceText.transferLine(explained(each))),
      ...(shown.length > maxLines ? [`… ${shown.length - maxLines} more messages …`] : [])
    ]
  }
}

const maxLines = 12

const isSetup = ({ message }: RawTransfer): boolean => /^(init|topology)(_ok)?$/.test(String(message.body.type))

/** Whether the payload of a message has one of the values, which are JSON. Its `msg_id` does not count. */
const carries = ({ message: { body } }: RawTransfer, values: ReadonlyArray<string>): boolean => {
  const tokens = new Set(tokensOf(JSON.stringify(payloadOf(body))))
  return values.some((value) => tokensOf(value).every((token) => tokens.has(token)))
}

const tokensOf = (json: string): ReadonlyArray<string> => json.match(/[\w"-]+/g) ?? []

/** The latest message between the asked node and another server that was in flight when the request arrived. */
const inFlightAt = ({ message: { dest: node }, received: time = 0 }: RawTransfer, all: ReadonlyArray<RawTransfer>) =>
  all.findLast(
    (each) =>
      each.sent < time &&
      each.received! > time &&
      isBetweenServers(each) &&
      [each.message.src, each.message.dest].includes(node)
  )

const sentence = (cause: Cause): string => {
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
      return `Then the value arrived in the ${nameOf(cause.transfer)}.`
    case "asked": {
      const { body, dest } = cause.transfer.message
      const request = [body.type, ...Object.values(payloadOf(body)).map((field) => JSON.stringify(field))].join(" ")
      const meanwhile = cause.inFlight === undefined ? "" : ` while the ${nameOf(cause.inFlight)} was in flight`
      return `${dest} was asked to ${truncate(request, 60)}${meanwhile}.`
    }
  }
}

const nameOf = ({ message: { body, dest, src } }: Transfer): string => `${body.type} message from ${src} to ${dest}`

const delayOf = ({ received, sent }: Transfer | RawTransfer): number => received! - sent
