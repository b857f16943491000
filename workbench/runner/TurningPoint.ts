/** The answer of a search for the moment at which a run went wrong: when it was, and what happened then. */
import { Effect, Schema } from "effect"
import { truncate } from "../../src/protocol/Text.ts"
import * as StoredFormat from "../../src/services/StoredFormat.ts"
import * as EvidenceText from "../engine/evidence/EvidenceText.ts"
import { pair, parsed, type RawTransfer } from "../engine/evidence/Transfers.ts"
import { allNodes, type ClientBinding } from "../engine/history/History.ts"
import * as FaultsInForce from "../engine/nemesis/FaultsInForce.ts"
import { isClient } from "../engine/network/Network.ts"
import type { TestOptions } from "../engine/run/TestOptions.ts"
import type { TestRecord } from "../engine/run/TestProgram.ts"
import type { Future } from "../engine/simulation/Seeds.ts"
import { type Found, pinpoint, Share, Verdict } from "./pinpoint.ts"
import { Failure } from "./tryFuture.ts"

/** Times are in nanoseconds of the history. `text` has a sentence a line, and `events` what happened in the stretch. */
export const TurningPoint = Schema.Struct({
  failure: Failure,
  verdict: Verdict,
  from: Schema.Finite,
  to: Schema.Finite,
  shares: Schema.Array(Share),
  text: Schema.Array(Schema.String),
  events: Schema.Array(Schema.String)
})
export interface TurningPoint extends Schema.Schema.Type<typeof TurningPoint> {}

/** The file beside a run that holds the answer. */
export const fileName = "pinpoint.json"
const Stored = Schema.fromJsonString(
  StoredFormat.versioned({ name: "pinpoint", version: 1, since: "0.3.0" }, TurningPoint)
)
export const encode = Schema.encodeSync(Stored)
export const decode = Schema.decodeOption(Stored)

/** The run that was searched. */
export type Run = Pick<TestRecord, "history" | "journal" | "originNanos"> &
  ClientBinding &
  Pick<TestOptions, "changePoints" | "interventions" | "operations" | "schedule">

/**
 * Searches a run that failed. `fails` runs a future and tells whether it fails in the same way, up to `concurrency` of
 * them at the same time. `onFound` follows the search.
 */
export const find = Effect.fn("TurningPoint.find")(function* <E, R>(
  failure: Failure,
  run: Run,
  fails: (future: Future) => Effect.Effect<boolean, E, R>,
  options: { readonly concurrency: number; readonly onFound: (soFar: TurningPoint) => Effect.Effect<void> }
) {
  const { history, journal, originNanos } = run
  const times = [...journal.map(({ timeNanos }) => timeNanos), ...history.map(({ time }) => time + originNanos)]
  const found = yield* pinpoint(times, fails, {
    ...options,
    onFound: (found) => options.onFound(make(failure, found, run))
  })
  return make(failure, found, run)
})

/** Describes what a search has found. */
export const make = (failure: Failure, { high, low, shares, verdict }: Found, run: Run): TurningPoint => {
  const { changePoints, originNanos } = run
  const [from, end] = [low.atNanos - originNanos, high.atNanos - originNanos]
  const transfers = pair(run.journal, originNanos)
  // What was sent in the stretch shows its effect on arrival. With random priorities, that may be much later.
  const to = transfers.reduce(
    (last, { received = 0, sent }) =>
      changePoints === undefined && from <= sent && sent < end ? Math.max(last, received) : last,
    end
  )
  const alike = `fail in the same way (${[failure.name, ...failure.about.slice(0, 1)].join(", ")})`
  const text = {
    stretch: `It went wrong between ${from < 0 ? "the setup" : seconds(from)} and ${seconds(to)}: before, ${outOf(low)} futures ${alike}, and afterwards ${outOf(high)}.`,
    always: `${subjectOf(run)} ${low.fails === low.of ? "always" : "nearly always"} does this: ${outOf(low)} futures from the start on ${alike}.`,
    nowhere: `No moment stands out: of the futures from the start on, ${outOf(shares[0]!)} ${alike}, and the share rises little by little.`
  }[verdict]
  const { cause, events } =
    verdict === "stretch" && end - from < longestExplained
      ? happened({ from, end, to, transfers }, failure, run)
      : { cause: undefined, events: [] }
  return {
    failure,
    verdict,
    from,
    to,
    shares: shares.map((share) => ({ ...share, atNanos: share.atNanos - originNanos })),
    text: cause === undefined ? [text] : [text, cause],
    events
  }
}

const outOf = ({ fails, of }: Share): string => `${fails} of ${of}`

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(4)} s`

/** What always fails: the program, unless the run leaves less to chance than others. */
const subjectOf = ({ interventions, operations, schedule }: Run): string =>
  schedule !== undefined
    ? "With its messages in this order, this program"
    : interventions !== undefined || operations !== undefined
      ? "With these operations and faults, this program"
      : "This program"

/** The answer in lines. `smallest` are the steps of the smallest run, for a program that always fails. */
export const lines = ({ events, text, verdict }: TurningPoint, smallest?: ReadonlyArray<string>) => [
  ...text,
  ...events.map((event) => `  ${event}`),
  ...(verdict === "always" && smallest !== undefined
    ? ["The smallest run that does it:", ...smallest.map((step) => `  ${step}`)]
    : [])
]

/** In nanoseconds. In a longer stretch, too much happened to tell what mattered. */
const longestExplained = 1e9

interface Stretch {
  readonly from: number
  readonly end: number
  /** The time at which the messages that were sent in it had arrived. */
  readonly to: number
  /** All messages of the run. */
  readonly transfers: ReadonlyArray<RawTransfer>
}

/** The faults and messages of a stretch, and a sentence on the one that can explain the failure, if there is one. */
const happened = ({ end, from, to, transfers }: Stretch, { about }: Failure, run: Run) => {
  const isWithin = (last: number, ...times: ReadonlyArray<number | undefined>) =>
    times.some((time = Number.NaN) => from <= time && time <= last)
  const carries = ({ message: { body } }: RawTransfer) => {
    const words = new Set(wordsOf(JSON.stringify(body)))
    return about.some((value) => wordsOf(value).every((word) => words.has(word)))
  }
  const faults = FaultsInForce.make(run.history)({ from, to: end, nodes: new Set(allNodes(run)) }).filter((fault) =>
    isWithin(end, fault.from, fault.to)
  )
  // With random priorities, a message may be held back at any moment until it arrives.
  const [held] = transfers
    .filter((each) => run.changePoints !== undefined && each.sent < from && each.received! > to && carries(each))
    .toSorted((left, right) => delayOf(right) - delayOf(left))
  const shown = transfers.filter(
    (each) =>
      (each === held || isWithin(to, each.sent, each.received)) &&
      !/^(init|topology)(_ok)?$/.test(String(each.message.body.type))
  )
  const decisive = shown.filter(({ received, sent }) => isWithin(end, sent, received))
  const requests = decisive.filter(({ message: { body, src } }) => isClient(src) && body.in_reply_to === undefined)
  const lost = decisive.find((each) => each.received === undefined && (carries(each) || requests.length === 0))
  // Of several requests about other values, any could be the one that mattered; and none before the value was written.
  // Futures from the end of the stretch share only a part of what happens then.
  const isWritten = about.length === 0 || transfers.some((each) => each.sent < from && carries(each))
  const others = isWritten ? requests.filter(({ sent }) => sent < end) : []
  const asked = requests.find(carries) ?? (others.length === 1 ? others[0] : undefined)
  const culpritOf = FaultsInForce.culprits(run.history)
  const lineOf = (transfer: RawTransfer) => {
    const { dest, src } = transfer.message
    const isLost = transfer.received === undefined
    return EvidenceText.transferLine(
      parsed(transfer, isLost ? culpritOf(src, dest, transfer.sent)?.description : undefined)
    )
  }
  return {
    cause: [
      ...faults.map(({ description, from: began }) =>
        began < from ? `Until then ${description}.` : `Then ${description.replace("had crashed", "crashed")}.`
      ),
      lost && `${lost.message.dest} never received ${lost.message.body.type} from ${lost.message.src}.`,
      held && `${nameOf(held)} was held back for ${(delayOf(held) / 1e6).toFixed(0)} ms.`,
      asked && `${asked.message.dest} was asked to ${wordsOfRequest(asked)}${meanwhile(asked, transfers)}.`
    ].find((sentence) => sentence !== undefined),
    events: [
      ...faults.map(EvidenceText.faultLine),
      ...[...shown.filter(carries), ...shown.filter((each) => !carries(each))]
        .slice(0, mostMessages)
        .toSorted((left, right) => left.message.id - right.message.id)
        .map(lineOf),
      ...(shown.length > mostMessages ? [`… ${shown.length - mostMessages} more messages …`] : [])
    ]
  }
}

const mostMessages = 12

const wordsOf = (json: string): ReadonlyArray<string> => json.match(/[\w"-]+/g) ?? []

const nameOf = ({ message: { body, dest, src } }: RawTransfer): string => `${body.type} from ${src} to ${dest}`

/** A request as a client would say it, such as "broadcast 7". */
const wordsOfRequest = ({ message }: RawTransfer): string => {
  const { msg_id: _id, type, ...fields } = message.body
  return truncate([type, ...Object.values(fields).map((field) => JSON.stringify(field))].join(" "), 60)
}

/** The latest message between the asked node and another server that was under way when the request arrived. */
const meanwhile = (
  { message: { dest: node }, received: time = 0 }: RawTransfer,
  all: ReadonlyArray<RawTransfer>
): string => {
  const other = all.findLast(
    ({ message: { dest, src }, received = 0, sent }) =>
      sent < time && received > time && (src === node || dest === node) && !isClient(src) && !isClient(dest)
  )
  return other === undefined ? "" : ` while ${nameOf(other)} was under way`
}

const delayOf = ({ received, sent }: RawTransfer): number => received! - sent
