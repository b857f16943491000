/** Explains excess traffic by the messages that make up most of it, and slow values by their route. */
import { getOrInsert } from "../data/MultiMap.ts"
import { payload, type Use } from "../checkers/findings/Cause.ts"
import { isClient } from "../record/isClient.ts"
import type { Reason, Run } from "./IndexedRun.ts"
import { arrival, byArrival, isBetweenServers, isLost, type RawTransfer, sentOf } from "../record/Transfers.ts"
import { valueFinder, verified } from "./ValueLife.ts"

/** The message that was sent most often at the end, without its ids, and the answer of its receiver. */
export const repetition = ({ counterpart, culpritOf, transfers }: Run): Reason | undefined => {
  const last = transfers.slice(-10_000).filter(isBetweenServers)
  // A message that was still in flight when the test was stopped has no culprit, and is not lost.
  const lost = last.filter((transfer) => culpritOf(transfer) !== undefined)
  const suspects = 2 * lost.length > last.length ? lost : last
  const alike = largest(Map.groupBy(suspects, ({ message }) => payload(message.body)).values())
  const onLink = largest(Map.groupBy(alike, ({ message: { dest, src } }) => `${src} ${dest}`).values())
  const [first] = onLink
  const fault = first && culpritOf(first)?.description
  if (first && fault && onLink.length >= 3 && onLink.every(isLost)) {
    const cause = { kind: "repeated-in-vain", ...sentOf(first), count: onLink.length, fault } as const
    return { cause, messages: onLink.slice(0, 3), explainsAll: true }
  }
  if (first === undefined || alike.length < fewest) {
    const messages = lastArrived(last, 3)
    return (
      messages[0] && { cause: { kind: "distinct-messages", ...sentOf(messages.at(-1)!) }, messages, explainsAll: true }
    )
  }
  const asked = first.message.body.in_reply_to === undefined ? undefined : counterpart(first)
  const returned = first.message.src === first.message.dest ? undefined : lastReturned(alike, last, counterpart)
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
    messages: returned ?? lastArrived(alike, 2),
    explainsAll: true
  }
}

const lastArrived = (all: ReadonlyArray<RawTransfer>, count: number) =>
  all.filter((each) => !isLost(each)).slice(-count)

/** The fewest equal messages that count as a repetition. */
const fewest = 100

/** Whether `next` was sent after `first`, in the opposite direction. */
const turnsBack = ({ message: first }: RawTransfer, { message: next }: RawTransfer): boolean =>
  next.id > first.id && next.src === first.dest && next.dest === first.src

/** The last of these messages that arrived and was answered, with the answer and the sender's next repetition. */
const lastReturned = (
  alike: ReadonlyArray<RawTransfer>,
  all: ReadonlyArray<RawTransfer>,
  replyTo: Run["counterpart"]
) => {
  for (const asked of alike.toReversed().slice(0, fewest)) {
    const answers = asked.message.body.msg_id === undefined ? all : [replyTo(asked) ?? asked]
    const answer = answers.find((each) => turnsBack(asked, each) && !isLost(each) && each.sent >= arrival(asked))
    const again = answer && alike.find((each) => turnsBack(answer, each))
    if (again !== undefined) {
      return [asked, answer!, again] as const
    }
  }
  return undefined
}

/** The most frequent use of the messages between servers. A reply that adds nothing counts like its request. */
export const waste = ({ calls, counterpart, transfers, workload }: Run): Reason | undefined => {
  const written = calls.flatMap(({ invocation }) => workload.written?.(invocation) ?? [])
  const valuesIn = valueFinder(written, transfers)
  /** The time from which a node had a value, and from which the sender on a link knew that the receiver had it. */
  const since = new Map<string, Map<number, number>>()
  const told = new Map<RawTransfer | undefined, { readonly values: ReadonlyArray<number>; readonly use: Use }>()
  let replies = 0
  for (const transfer of transfers.filter(({ message }) => !isClient(message.dest))) {
    const { body, dest, src } = transfer.message
    const values = valuesIn(body)
    const note = (name: string, some: ReadonlyArray<number>) => {
      const times = getOrInsert(since, name, () => new Map())
      some.forEach((value) => times.set(value, Math.min(arrival(transfer), times.get(value) ?? Infinity)))
    }
    const hasAll = (name: string, at: number) =>
      values.every((value) => (since.get(name)?.get(value) ?? Infinity) <= at)
    const novelty = hasAll(dest, transfer.received ?? transfer.sent) ? "known" : "new"
    const own = values.length === 0 ? "empty" : hasAll(`${src} ${dest}`, transfer.sent) ? "acknowledged" : novelty
    const request = body.in_reply_to === undefined ? undefined : told.get(counterpart(transfer))
    told.set(transfer, { values, use: own === "new" ? own : (request?.use ?? own) })
    note(dest, values)
    note(`${dest} ${src}`, body.type === "error" ? [] : (request?.values ?? []))
    replies += request === undefined ? 0 : 1
  }
  const all = transfers.filter(isBetweenServers)
  const byUse = Map.groupBy(all, (each) => told.get(each)!.use)
  const most = largest(byUse.values())
  const example = most.findLast((each) => !isLost(each) && each.message.body.in_reply_to === undefined)
  // If no message seems to bring a new value, the values are in a form that is not recognised.
  if (example === undefined || !byUse.has("new")) {
    return undefined
  }
  const shares = {
    use: told.get(example)!.use,
    share: percent(most.length, all.length),
    replies: percent(replies, all.length)
  }
  return { cause: { kind: "traffic", ...shares, ...sentOf(example) }, messages: [example], explainsAll: true }
}

/** The route to the last node of the slowest of some values from the middle of a run. */
export const slowRoute = (run: Run): Reason | undefined => {
  const writes = run.calls.filter(({ invocation }) => run.workload.written?.(invocation).length === 1)
  const born = writes.slice(writes.length / 2, writes.length / 2 + sampleSize).flatMap((call) => {
    const request = run.requestOf(call)
    const { key, value } = run.workload.written!(call.invocation)[0]!
    return request === undefined ? [] : { key, value, request }
  })
  const routes = verified(born, run, Infinity).flatMap(({ carriers, fate, value }) => {
    const firsts = new Map<string, RawTransfer>()
    for (const each of carriers.toSorted(byArrival)) {
      getOrInsert(firsts, each.message.dest, () => each)
    }
    const hops: Array<RawTransfer> = []
    let hop = [...firsts.values()].findLast(({ message }) => run.nodes.includes(message.dest))!
    for (; isBetweenServers(hop); hop = firsts.get(hop.message.src)!) {
      hops.unshift(hop)
    }
    return fate === "everywhere" && hops.length > 0 ? { value, hops, took: arrival(hops.at(-1)!) - arrival(hop) } : []
  })
  const [slowest] = routes.toSorted((left, right) => right.took - left.took)
  if (slowest === undefined) {
    return undefined
  }
  const { hops, took, value } = slowest
  const transit = hops.reduce((sum, hop) => sum + arrival(hop) - hop.sent, 0)
  const ends = { src: hops[0]!.message.src, dest: hops.at(-1)!.message.dest }
  const cause = { kind: "slow-route", value, ...ends, hops: hops.length, took, transit } as const
  return { cause, messages: hops, explainsAll: true }
}

const sampleSize = 20

const percent = (part: number, whole: number): number => Math.round((100 * part) / whole)

const largest = <A>(groups: Iterable<ReadonlyArray<A>>): ReadonlyArray<A> =>
  [...groups].reduce<ReadonlyArray<A>>((most, next) => (next.length > most.length ? next : most), [])
