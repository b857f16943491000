/** Aligns the clock of Maelstrom's journal, which is that of its process, with the clock of its history. */
import { minOf } from "../data/Extremes.ts"
import type { History } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import type { Journal } from "../record/Journal.ts"

/**
 * The time in the journal at which the history begins.
 *
 * No request precedes its invocation, which gives the latest possible origin. That bound is a little too late if a
 * request has overtaken another, so the origin lies earlier by a margin. The margin is limited by the time that
 * requests and replies have until their completions.
 */
export const originOf = (journal: Journal, history: History): number => {
  const requests = ofMessages(journal.filter(({ event, message }) => event === "send" && isClient(message.src)))
  const replies = ofMessages(journal.filter(({ event, message }) => event === "recv" && isClient(message.dest)))
  const invocations = history.flatMap(({ f, time, type }) => (type === "invoke" ? { kind: f, time } : []))
  const completions = history.flatMap(({ f, time, type }) => (type === "invoke" ? [] : { kind: f, time }))
  const successes = history.flatMap(({ f, time, type }) => (type === "ok" ? { kind: `${f}_ok`, time } : []))
  const latest = shortestDelay(invocations, requests)
  if (latest === Infinity) {
    return journal[0]?.timeNanos ?? 0
  }
  const roomOfRequests = latest + shortestDelay(requests, completions)
  const roomOfReplies = latest + shortestDelay(replies, successes)
  const room = Math.min(Math.floor(roomOfRequests / 2), roomOfReplies)
  return room === Infinity ? latest : latest - Math.max(0, Math.min(room, maxMarginNanos))
}

/** If all operations have timed out, there is room for seconds, which would shift the messages against the faults. */
const maxMarginNanos = 1e6

/** A message or an entry of the history, with the time of its own clock. */
interface Moment {
  readonly kind: unknown
  readonly time: number
}

const ofMessages = (entries: Journal): ReadonlyArray<Moment> =>
  entries.map(({ message, timeNanos }) => ({ kind: message.body.type, time: timeNanos }))

/**
 * The shortest time from the nth cause of a kind to the nth effect of that kind; infinite if no kind has both. If a
 * kind has more effects than causes, only its first effect is certain to follow its counterpart.
 */
const shortestDelay = (causes: ReadonlyArray<Moment>, effects: ReadonlyArray<Moment>): number => {
  const effectsByKind = byKind(effects)
  const delays = [...byKind(causes)].flatMap(([kind, earlier]) => {
    const later = effectsByKind.get(kind) ?? []
    const paired = later.length <= earlier.length ? later : later.slice(0, 1)
    return paired.map(({ time }, index) => time - earlier[index]!.time)
  })
  return minOf(delays)
}

const byKind = (moments: ReadonlyArray<Moment>): ReadonlyMap<unknown, ReadonlyArray<Moment>> =>
  Map.groupBy(
    moments.toSorted((left, right) => left.time - right.time),
    ({ kind }) => kind
  )
