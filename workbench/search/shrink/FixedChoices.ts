/**
 * Turns the random choices of a run into test options, so single choices can be removed.
 *
 * Operations become a script. Faults of the nemesis, and the fates and latencies of messages, become interventions.
 */
import { Duration, Equal, Predicate } from "effect"
import type { Message } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { decode, type Decoded } from "../../data/Bodies.ts"
import { isOfMessage, type Intervention, type OfMessage } from "../../world/faults/Intervention.ts"
import * as Fate from "../../world/network/Fate.ts"
import { type Journal, linkNumbers } from "../../record/Journal.ts"
import { reliable } from "../../world/network/Network.ts"
import { isClient } from "../../record/isClient.ts"
import * as Script from "../../run/Script.ts"
import type { TestOptions } from "../../run/TestOptions.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import * as Seeds from "../../world/time/Seeds.ts"

/** The same test with a script of its operations. Its run is identical. */
export const withOperations = (options: TestOptions, { history }: TestRecord): TestOptions => ({
  ...options,
  operations: options.operations ?? Script.ofHistory(history, options)
})

/**
 * The same test with each operation scripted for the time at which it really began. The operation then keeps that time
 * when earlier ones are removed. Undefined if all operations began on time.
 */
export const withTimes = (options: TestOptions, { history }: TestRecord): TestOptions | undefined => {
  const { operations = [] } = options
  const begun = Script.ofHistory(history, options)
  const times = new Set(operations.map(({ client, time }) => `${time} ${client}`))
  return begun.every(({ client, time }) => times.has(`${time} ${client}`))
    ? undefined
    : { ...options, operations: begun }
}

/**
 * The same test with its faults as data. It may run slightly differently, because actions of the nemesis at the same
 * instant are done in another order. Undefined if no fault was left to chance.
 */
export const withFaults = (options: TestOptions, record: TestRecord): TestOptions | undefined =>
  options.nemesis.length === 0 && options.latencyDist === "constant" && Equal.equals(options.faults, reliable)
    ? undefined
    : {
        ...options,
        nemesis: [],
        faults: reliable,
        latencyDist: "constant",
        interventions: [...(options.interventions ?? []), ...(record.drawnFaults ?? []), ...fates(options, record)]
      }

/** The messages between servers. Each is the `nth` of its link, and has a name such as `n0 n1 4`. */
const sent = (journal: Journal) => {
  const numberOf = linkNumbers()
  return journal
    .filter(({ event, message }) => event === "send" && !isClient(message.src) && !isClient(message.dest))
    .map(({ message, timeNanos }) => {
      const link = { src: message.src, dest: message.dest, nth: numberOf(message.src, message.dest) }
      return { link, name: nameOf(link), message, timeNanos }
    })
}

const nameOf = ({ dest, nth, src }: Omit<OfMessage, "what">): string => `${src} ${dest} ${nth}`

/** Interventions for lost, late and repeated messages. Their fates are drawn again, exactly as the network did. */
const fates = (options: TestOptions, { history, journal, originNanos }: TestRecord): ReadonlyArray<Intervention> => {
  const random = Seeds.random(options.seed, "network")
  const meanMillis = Duration.toMillis(options.latency)
  const changes = history.filter(
    ({ f, value }) => /^(start|stop)-(loss|duplicate)$/.test(f) && Predicate.isNumber(value)
  )
  const faults = { ...options.faults }
  let next = 0
  return sent(journal).flatMap(({ link, timeNanos }): ReadonlyArray<Intervention> => {
    for (; changes[next] !== undefined && changes[next]!.time <= timeNanos - originNanos; next++) {
      const { f, value } = changes[next]!
      faults[f.endsWith("loss") ? "loss" : "duplicate"] = value as number
    }
    const [millis, again] = Fate.draw(random, faults, options.latencyDist, meanMillis)
    if (millis === undefined) {
      return [{ what: "lose", ...link }]
    }
    const late: Array<Intervention> = millis === meanMillis ? [] : [{ what: "delay", ...link, millis }]
    return again === undefined ? late : late.concat({ what: "repeat", ...link, millis: again })
  })
}

/**
 * The order of an explored run, or of one with random priorities, as latencies of single messages. Undefined if the
 * test had no chosen order. Events of one instant are a microsecond apart here, so a node's timers may see a
 * difference, and the test may no longer fail.
 */
export const withLatencies = (options: TestOptions, record: TestRecord): TestOptions | undefined => {
  const { changePoints, schedule, ...rest } = options
  return changePoints === undefined && schedule === undefined
    ? undefined
    : {
        ...rest,
        network: "ideal",
        latency: Duration.zero,
        latencyDist: "constant",
        interventions: [...(options.interventions ?? []), ...interventions(schedule, record)]
      }
}

const apartNanos = 1000

const interventions = (
  schedule: ReadonlyArray<string> | undefined,
  { history, journal, originNanos }: TestRecord
): ReadonlyArray<Intervention> => {
  const messages = new Map(sent(journal).map((each) => [each.name, each]))
  const names = new Map(Array.from(messages, ([name, { message }]) => [message.id, name]))
  const between = journal.filter(({ message }) => names.has(message.id))
  const arrivals = between.filter(({ event }) => event === "recv")
  /** When the first copy of each message arrived. */
  const received = new Map(arrivals.toReversed().map(({ message, timeNanos }) => [names.get(message.id)!, timeNanos]))

  // Each crash has two entries: the request and the result.
  const crashes = history.filter(({ f, value }) => f.startsWith("start-crash-") && Predicate.isString(value)).values()
  const steps =
    schedule?.map((step) => step.split(" ") as [what: string, ...rest: Array<string>]) ??
    arrivals.map(({ message }) => ["deliver", names.get(message.id)!])
  const found: Array<Intervention> = []
  /** The extra delay of each message, in nanoseconds. */
  const later = new Map<string, number>()
  let instant = 0
  let count = 0
  const moved = (nanos: number) => {
    count = nanos === instant ? count + 1 : 1
    instant = nanos
    return count * apartNanos
  }
  for (const [what, ...rest] of steps) {
    const name = rest.join(" ")
    if (what === "crash") {
      const { time } = crashes.next().value!
      const seconds = () => (time + moved(time + originNanos)) / 1e9
      const nodes = [name as NodeId]
      found.push({ what: "crash", seconds: seconds(), nodes }, { what: "restart", seconds: seconds(), nodes })
    } else if (what === "lose") {
      found.push({ what: "lose", ...messages.get(name)!.link })
    } else if (what === "deliver" && received.has(name)) {
      later.set(name, moved(received.get(name)!))
    }
  }

  // If a message is delayed, so are the messages that its receiver sends because of it.
  const last = new Map<NodeId, readonly [nanos: number, later: number]>()
  for (const { event, message, timeNanos } of between) {
    const name = names.get(message.id)!
    const own = later.get(name)
    if (event === "recv") {
      last.set(message.dest, [timeNanos, own ?? 0])
    } else if (own !== undefined) {
      const [nanos, before] = last.get(message.src) ?? [-1, 0]
      const millis = (received.get(name)! + own - timeNanos - (nanos === timeNanos ? before : 0)) / 1e6
      found.push({ what: "delay", ...messages.get(name)!.link, millis: Math.max(0, millis) })
    }
  }
  return found
}

/** Identifies a message in another run: by its time, or by its payload if times differ between runs. */
type Mark = "time" | "text"

/**
 * Applies interventions on messages of the run `before` to the same messages of the run `after`, where they may have
 * other numbers on their links. Interventions on messages that are missing there are dropped; those on links and nodes
 * stay, and so do those that name a type.
 */
export const renumber = (
  interventions: ReadonlyArray<Intervention>,
  before: TestRecord,
  after: TestRecord,
  mark: Mark
): ReadonlyArray<Intervention> => {
  /** For the name of each message of `before`, the number of the same message in `after`. */
  const numbers = new Map<string, number>()
  const taken = new Set<string>()
  for (const markOf of marks[mark]) {
    const others = byPlace(after, markOf, taken)
    for (const [place, { name }] of byPlace(before, markOf, numbers)) {
      const same = others.get(place)
      if (same !== undefined) {
        numbers.set(name, same.link.nth)
        taken.add(same.name)
      }
    }
  }
  return interventions.flatMap((each): ReadonlyArray<Intervention> => {
    if (!isOfMessage(each) || each.type !== undefined) {
      return [each]
    }
    const nth = numbers.get(nameOf(each))
    return nth === undefined ? [] : [{ ...each, nth }]
  })
}

type MarkOf = (nanos: number, body: Message["body"]) => number | string

/**
 * The ways to mark a message. A later way matches the messages that are left. The timers of Go are some nanoseconds
 * earlier in a run with more work, see `WasiClocks`, so times are also compared in steps of ten microseconds.
 */
const marks: Readonly<Record<Mark, ReadonlyArray<MarkOf>>> = {
  time: [(nanos) => nanos, (nanos) => Math.round(nanos / 10_000)],
  text: [(_, body) => textOf(decode(body))]
}

/** The messages between servers that are not `matched` yet, by their place among those with the same link and mark. */
const byPlace = ({ journal, originNanos }: TestRecord, markOf: MarkOf, matched: Pick<Set<string>, "has">) => {
  const counts = new Map<string, number>()
  const left = sent(journal).filter(({ name }) => !matched.has(name))
  return new Map(
    left.map((each) => {
      const alike = `${each.link.src} ${each.link.dest} ${markOf(each.timeNanos - originNanos, each.message.body)}`
      const count = counts.get(alike) ?? 0
      counts.set(alike, count + 1)
      return [`${alike} ${count}`, each]
    })
  )
}

const textOf = ({ fields, type }: Decoded): string => `${type} ${JSON.stringify(fields)}`
