/** Explains excess traffic by the messages that make up most of it, and slow values by their route. */
import { arrival } from "../record/Replies.ts"
import { bodyOf, isBetweenServers, type Trace, type Traced } from "../record/Trace.ts"
import { contentKeyOf, type Reason, type Run, sentOf } from "./IndexedRun.ts"
import { chainTo, reach } from "./Knowledge.ts"

/**
 * Finds the message that was repeated most often at the end of a run, ignoring ids, and its receiver's answer. A store
 * is never blamed for answering, and the reply of a node is chosen only if no other message repeats.
 */
export const repetition = ({ nodes, trace }: Run): Reason | undefined => {
  const last = trace.messages.slice(-10_000).filter(isBetweenServers)
  const ofNodes = last.filter(({ message }) => nodes.includes(message.src))
  const unasked = ofNodes.filter((each) => trace.requestOf(each) === undefined)
  const own = largest(Map.groupBy(unasked, contentKeyOf).values()).length >= fewestRepeats ? unasked : ofNodes
  const lost = own.filter((each) => trace.fateOf(each).kind === "lost")
  const suspects = 2 * lost.length > own.length ? lost : own
  const alike = largest(Map.groupBy(suspects, contentKeyOf).values())
  const onLink = largest(Map.groupBy(alike, linkOf).values())
  const [first] = onLink
  const fate = first && trace.fateOf(first)
  const fault = fate?.kind === "lost" ? fate.fault?.description : undefined
  if (first && fault && onLink.length >= 3 && lastArrived(onLink, 1).length === 0) {
    const cause = { kind: "repeated-in-vain", ...sentOf(first), count: onLink.length, fault } as const
    return { cause, messages: onLink.slice(0, 3) }
  }
  if (first === undefined || alike.length < fewestRepeats) {
    const messages = lastArrived(own, 3)
    return messages[0] && { cause: { kind: "distinct-messages", ...sentOf(messages.at(-1)!) }, messages }
  }
  // The first of these messages may have begun the loop. It is then not a reply, although the later ones are.
  const example = onLink[1] ?? first
  const asked = trace.requestOf(example)
  const returned = first.message.src === first.message.dest ? undefined : lastReturned(alike, last, trace.replyTo)
  return {
    cause: {
      kind: "repeated-message",
      ...sentOf(example),
      share: percent(alike.length, last.length),
      of: last.length,
      senders: [...new Set(alike.map(({ message }) => message.src))].toSorted(),
      isOneLink: onLink.length === alike.length,
      ...(asked && { asked: sentOf(asked).body }),
      ...(returned && { returned: sentOf(returned[1]) })
    },
    messages: returned ?? lastArrived(alike, 2)
  }
}

const linkOf = ({ message: { dest, src } }: Traced): string => `${src} ${dest}`

const lastArrived = (all: ReadonlyArray<Traced>, count: number) =>
  all.filter(({ received }) => received !== undefined).slice(-count)

/** The fewest equal messages that count as a repetition. */
export const fewestRepeats = 100

/** Whether `next` was sent after `first`, in the opposite direction. */
const turnsBack = ({ message: first }: Traced, { message: next }: Traced): boolean =>
  next.id > first.id && next.src === first.dest && next.dest === first.src

/** The last of these messages that arrived and was answered, with the answer and the next such exchange. */
const lastReturned = (alike: ReadonlyArray<Traced>, all: ReadonlyArray<Traced>, replyTo: Trace["replyTo"]) => {
  for (const asked of alike.toReversed().slice(0, fewestRepeats)) {
    const answers = bodyOf(asked).id === undefined ? all : [replyTo(asked) ?? asked]
    const answer = answers.find(
      (each) => turnsBack(asked, each) && each.received !== undefined && each.sent >= arrival(asked)
    )
    const again = answer && alike.find((each) => turnsBack(answer, each) && each.received !== undefined)
    if (again !== undefined) {
      return [asked, answer!, again, replyTo(again) ?? again] as const
    }
  }
  return undefined
}

/** The commonest type of the messages between servers, and how many messages are replies or exact repetitions. */
export const commonest = ({ trace }: Run): Reason | undefined => {
  const all = trace.messages.filter(isBetweenServers)
  const own = all.filter((each) => trace.requestOf(each) === undefined)
  const alike = largest(Map.groupBy(own, (each) => bodyOf(each).type).values())
  const repeats = [...Map.groupBy(own, linkOf).values()].flatMap(repeatsAmong)
  const example = alike[Math.floor(alike.length / 2)]
  const [share, replies, repeated] = [alike.length, all.length - own.length, repeats.length].map((part) =>
    percent(part, all.length)
  )
  return (
    example && {
      cause: { kind: "common-messages", ...sentOf(example), share: share!, replies: replies!, repeated: repeated! },
      messages: [example]
    }
  )
}

/** The messages of one link whose content had already arrived when they were sent. */
const repeatsAmong = (onLink: ReadonlyArray<Traced>): ReadonlyArray<Traced> => {
  const arrived = new Map<string, number>()
  return onLink.filter((each) => {
    const key = contentKeyOf(each)
    const since = arrived.get(key) ?? Infinity
    arrived.set(key, Math.min(since, arrival(each)))
    return since <= each.sent
  })
}

/** Samples writes from the middle of a run, and finds the write that took longest until it could reach every node. */
export const slowRoute = (run: Run): Reason | undefined => {
  const { journal, nodes, requestsOf, workload } = run
  const writes = run.calls.filter(({ invocation }) => workload.written?.(invocation).length === 1)
  const isEverywhere = (informed: ReadonlyMap<string, unknown>) => nodes.every((node) => informed.has(node))
  const routes = writes.slice(writes.length / 2, writes.length / 2 + sampleSize).flatMap((write) => {
    const request = requestsOf(write).find(({ received }) => received !== undefined)
    const reached = request && reach(run, request, journal.length, { isDone: isEverywhere })
    const hops = reached && isEverywhere(reached.informed) ? chainTo(reached, [...reached.informed.keys()].at(-1)!) : []
    const { value } = workload.written!(write.invocation)[0]!
    // A request that was passed on in a client's name hides the hops before it.
    return hops.length === 0 || !hops.every(isBetweenServers)
      ? []
      : { value, request: request!, hops, took: arrival(hops.at(-1)!) - arrival(request!) }
  })
  const [slowest] = routes.toSorted((left, right) => right.took - left.took)
  if (slowest === undefined) {
    return undefined
  }
  const { hops, request, took, value } = slowest
  const transit = hops.reduce((sum, hop) => sum + arrival(hop) - hop.sent, 0)
  const ends = { src: hops[0]!.message.src, dest: hops.at(-1)!.message.dest }
  return {
    cause: { kind: "slow-route", value, ...ends, hops: hops.length, took, transit },
    messages: [request, ...hops]
  }
}

const sampleSize = 20

const percent = (part: number, whole: number): number => Math.round((100 * part) / whole)

const largest = <A>(groups: Iterable<ReadonlyArray<A>>): ReadonlyArray<A> =>
  [...groups].reduce<ReadonlyArray<A>>((most, next) => (next.length > most.length ? next : most), [])
