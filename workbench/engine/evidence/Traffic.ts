/** Finds out which messages make up the traffic of nodes that send too many. */
import { append, getOrInsert } from "../collections/MultiMap.ts"
import { payload, type Use } from "../findings/Cause.ts"
import { isClient } from "../network/Network.ts"
import type { Reason, Run } from "./Run.ts"
import { isAnsweredBy, isBetweenServers, type RawTransfer, sentOf } from "./Transfers.ts"
import { valueFinder } from "./ValueLife.ts"

/** The message that was sent most often at the end, without its ids, and what its receiver sent back. */
export const repetition = ({ culpritOf, transfers }: Run): Reason | undefined => {
  const last = transfers.slice(-10_000).filter(isBetweenServers)
  const arrived = last.filter(({ received }) => received !== undefined)
  // A message that was still in flight when the test was stopped has no culprit, and is not lost.
  const lost = last.filter((transfer) => culpritOf(transfer) !== undefined)
  const suspects = 2 * lost.length > last.length ? lost : last
  const alike = largest(Map.groupBy(suspects, ({ message }) => payload(message.body)).values())
  const onLink = largest(Map.groupBy(alike, ({ message: { dest, src } }) => `${src} ${dest}`).values())
  const [first] = onLink
  const fault = first && culpritOf(first)?.description
  if (first && fault && onLink.length >= 3 && onLink.every(({ received }) => received === undefined)) {
    const cause = { kind: "repeated-in-vain", ...sentOf(first), count: onLink.length, fault } as const
    return { cause, messages: onLink.slice(0, 3), explainsAll: true }
  }
  if (first === undefined || alike.length < fewest) {
    const end = arrived.at(-1)
    return (
      end && { cause: { kind: "distinct-messages", ...sentOf(end) }, messages: arrived.slice(-3), explainsAll: true }
    )
  }
  const asked =
    first.message.body.in_reply_to === undefined ? undefined : transfers.find((each) => isAnsweredBy(each, first))
  const returned = lastReturned(alike, last)
  return {
    cause: {
      kind: "repeated-message",
      ...sentOf(first),
      share: percent(alike.length, last.length),
      of: last.length,
      senders: [...new Set(alike.map(({ message }) => message.src))].toSorted(),
      isOneLink: onLink.length === alike.length,
      ...(asked && { asked: asked.message.body }),
      ...(returned && { returned: sentOf(returned[1]) })
    },
    messages: returned ?? alike.filter(({ received }) => received !== undefined).slice(-2),
    explainsAll: true
  }
}

/** The fewest equal messages that count as a repetition. */
const fewest = 100

/** The last of these messages that arrived and was answered, with the answer and the next one of its sender. */
const lastReturned = (alike: ReadonlyArray<RawTransfer>, all: ReadonlyArray<RawTransfer>) => {
  for (const asked of alike.toReversed().slice(0, fewest)) {
    const { body, dest, id, src } = asked.message
    const answer = all.find(
      ({ message, received, sent }) =>
        message.id > id &&
        message.src === dest &&
        message.dest === src &&
        received !== undefined &&
        sent >= (asked.received ?? Number.POSITIVE_INFINITY) &&
        (body.msg_id === undefined || JSON.stringify(message.body.in_reply_to) === JSON.stringify(body.msg_id))
    )
    const again =
      answer &&
      alike.find(({ message }) => message.id > answer.message.id && message.src === src && message.dest === dest)
    if (again !== undefined) {
      return [asked, answer!, again] as const
    }
  }
  return undefined
}

/** The most frequent use of the messages between servers. A reply that adds nothing counts like its request. */
export const waste = ({ calls, transfers, workload }: Run): Reason | undefined => {
  const written = calls.flatMap(({ invocation }) => workload.written?.(invocation) ?? [])
  const valuesIn = valueFinder(written, transfers)
  /** Since when a node has had each value, and since when a sender has known that its receiver has it. */
  const [known, acknowledged] = [new Map<string, Map<number, number>>(), new Map<string, Map<number, number>>()]
  const open = new Map<string, Array<{ readonly values: ReadonlyArray<number>; readonly use: Use }>>()
  const byUse = new Map<Use, Array<RawTransfer>>()
  let replies = 0
  for (const transfer of transfers.filter(({ message }) => !isClient(message.dest))) {
    const { message, received = Number.POSITIVE_INFINITY, sent } = transfer
    const { body, dest, src } = message
    const values = valuesIn(body)
    const note = (times: typeof known, name: string, some: ReadonlyArray<number>) => {
      const since = getOrInsert(times, name, () => new Map())
      some.forEach((value) => since.set(value, Math.min(received, since.get(value) ?? received)))
    }
    const hasAll = (times: typeof known, name: string, at: number) =>
      values.every((value) => (times.get(name)?.get(value) ?? Number.POSITIVE_INFINITY) <= at)
    const isOld = hasAll(known, dest, transfer.received ?? sent)
    const own =
      values.length === 0
        ? "empty"
        : hasAll(acknowledged, `${src} ${dest}`, sent)
          ? "acknowledged"
          : isOld
            ? "known"
            : "new"
    const request = open.get(`${dest} ${src} ${JSON.stringify(body.in_reply_to)}`)?.shift()
    const use = own === "new" ? own : (request?.use ?? own)
    note(known, dest, values)
    if (request !== undefined) {
      replies++
      note(acknowledged, `${dest} ${src}`, body.type === "error" ? [] : request.values)
    } else if (body.msg_id !== undefined && transfer.received !== undefined) {
      append(open, `${src} ${dest} ${JSON.stringify(body.msg_id)}`, { values, use })
    }
    if (!isClient(src)) {
      append(byUse, use, transfer)
    }
  }
  const all = [...byUse.values()].reduce((sum, { length }) => sum + length, 0)
  const most = largest(byUse.values())
  const [use] = [...byUse].find(([, each]) => each === most) ?? []
  const example = most.findLast(
    ({ message, received }) => received !== undefined && message.body.in_reply_to === undefined
  )
  // If no message seems to bring a new value, the values are in a form that is not recognised.
  if (use === undefined || example === undefined || !byUse.has("new")) {
    return undefined
  }
  const shares = { share: percent(most.length, all), replies: percent(replies, all) }
  return { cause: { kind: "traffic", use, ...shares, ...sentOf(example) }, messages: [example], explainsAll: true }
}

const percent = (part: number, whole: number): number => Math.round((100 * part) / whole)

const largest = <A>(groups: Iterable<ReadonlyArray<A>>): ReadonlyArray<A> =>
  [...groups].reduce<ReadonlyArray<A>>((most, next) => (next.length > most.length ? next : most), [])
