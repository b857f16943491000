/**
 * Coverage-guided search for faults. If a set of faults has led to something new, similar ones are tried next.
 *
 * After the fuzzer AFL, which does so with the inputs of a program, and Mallory, which does so with faults of clusters
 * (Meng, Pîrlea, Roychoudhury and Sergey, "Greybox fuzzing of distributed systems", 2023).
 */
import { Duration, Hash, type Random } from "effect"
import { label } from "../data/JsonValue.ts"
import type { Raw } from "../data/Bodies.ts"
import { isOfMessage, type Action, type Intervention } from "../world/faults/Intervention.ts"
import type { Journal } from "../record/Journal.ts"
import { isClient } from "../record/isClient.ts"
import { nodesOf, type TestOptions } from "../run/TestOptions.ts"
import * as Draw from "../world/time/Draw.ts"
import * as Seeds from "../world/time/Seeds.ts"
import { usualChangePoints } from "../world/network/DeliveryOrder.ts"

/** A search over many runs of one test. */
export type Guide = ReturnType<typeof make>

/** Starts a search. Messages get random priorities or, if the test needs latencies, single messages are delayed. */
export const make = (seed: string, needsLatencies = false) => {
  const random = Seeds.random(seed, "guide")
  const known = new Set<number>()
  const fruitful: Array<FaultPlan> = [[]]
  return {
    /** Returns the test with the faults to try next. They replace those of the nemesis. */
    next: (options: TestOptions) => {
      const kinds = [...options.nemesis, ...(needsLatencies ? (["delay", "delay"] as const) : [])]
      // Keeps most faults of a plan that reached new coverage, and adds a few faults.
      const kept = Draw.pick(random, fruitful).filter(() => !Draw.chance(random, leaveOut))
      const length = kinds.length === 0 ? 0 : 1 + Draw.integerBelow(random, maxNew)
      const plan = [...kept, ...Array.from({ length }, () => draw(random, Draw.pick(random, kinds), options))]
      const interventions = [...(options.interventions ?? []), ...interventionsOf(plan)]
      const order = needsLatencies ? {} : { changePoints: usualChangePoints }
      return {
        options: { ...options, ...order, nemesis: [], interventions } as TestOptions,
        /** Takes the coverage of that run, see {@link reached}. */
        learn: (reached: ReadonlyArray<number>): void => {
          const before = known.size
          reached.forEach((step) => known.add(step))
          if (known.size > before) {
            fruitful.push(plan)
          }
        }
      }
    }
  }
}

type PlannedFault = readonly [Intervention, ...ReadonlyArray<Intervention>]
type FaultPlan = ReadonlyArray<PlannedFault>

/** A fault of the nemesis, or a message that is late. */
type Kind = TestOptions["nemesis"][number] | "delay"

const leaveOut = 0.2
const maxNew = 4

/**
 * The interventions of a plan. Of overlapping faults of nodes, only the first is kept, since a test may not have to
 * survive more than one.
 */
const interventionsOf = (plan: FaultPlan): ReadonlyArray<Intervention> => {
  let free = 0
  return plan
    .toSorted(([left], [right]) => secondsOf(left) - secondsOf(right))
    .filter(([begin, end]) => {
      if (isOfMessage(begin) || begin.what === "cut" || begin.what === "drop") {
        return true
      }
      const isApart = begin.seconds >= free
      free = isApart ? (end === undefined ? Number.POSITIVE_INFINITY : secondsOf(end)) : free
      return isApart
    })
    .flat()
}

const secondsOf = (intervention: Intervention): number => ("seconds" in intervention ? intervention.seconds : 0)

/** Draws the time and the targets of a fault. */
const draw = (random: Random.Random, kind: Kind, options: TestOptions): PlannedFault => {
  const upTo = (most: number) => round(random.nextDoubleUnsafe() * most)
  const limit = Duration.toSeconds(options.timeLimit)
  const from = upTo(limit)
  const until = round(from + upTo(limit - from))
  const nodes = Draw.shuffle(random, nodesOf(options)).slice(0, 2)
  const node = nodes.slice(0, 1)
  const during = (what: Action["what"], end: Action["what"], targets = node): PlannedFault => [
    { what, seconds: from, nodes: targets },
    { what: end, seconds: until, nodes: targets }
  ]
  const message = { src: nodes[0]!, dest: nodes.at(-1)!, nth: upToAnyScale(random, options.rate * limit) }
  switch (kind) {
    case "partition":
      return during("cut", "heal", Draw.pick(random, [node, nodes]))
    case "partition-one-way":
      return nodes.length > 1 ? during("drop", "heal", nodes) : during("cut", "heal")
    case "pause":
      return during("pause", "resume")
    case "crash":
      return during("crash", "restart")
    case "crash-for-good":
      return [{ what: kind, seconds: from, nodes: node }]
    case "disk":
      return during(Draw.pick(random, ["fail-disk", "hang-disk"]), "mend-disk")
    case "clock": {
      const skew = Duration.toMillis(options.clockSkew)
      return [
        { what: "skew", seconds: from, nodes: [nodes[0]!], aheadMillis: round(upTo(2 * skew) - skew), driftPpm: 0 },
        { what: "correct", seconds: until, nodes: node }
      ]
    }
    case "loss":
      return [{ what: "lose", ...message }]
    case "duplicate":
      return [{ what: "repeat", ...message, millis: upToAnyScale(random, limit * 1000) }]
    case "delay":
      return [{ what: "delay", ...message, millis: upToAnyScale(random, Math.min(limit * 1000, maxDelayMillis)) }]
  }
}

/** Without a fault, no client may notice a delay. Clients wait for seconds. */
const maxDelayMillis = 500

const round = (seconds: number): number => Number(seconds.toFixed(3))

/** An integer from 1 to `most`. Each order of magnitude is equally likely. */
const upToAnyScale = (random: Random.Random, most: number): number =>
  Math.ceil(Math.max(1, most) ** random.nextDoubleUnsafe())

/**
 * The coverage of a run: the pairs of consecutive messages at each server, as hashes, like the edges that AFL counts.
 * The state of a node is not visible, but what it sends and receives follows from it. Values are left out, since they
 * differ in every run.
 */
export const reached = (journal: Journal): ReadonlyArray<number> => {
  const last = new Map<string, string>()
  const steps = new Set<string>()
  for (const { event, message } of journal) {
    const node = event === "send" ? message.src : message.dest
    if (!isClient(node)) {
      const now = `${event} ${shape(message.body)}`
      steps.add(`${last.get(node) ?? "start"}, ${now}`)
      last.set(node, now)
    }
  }
  return Array.from(steps, Hash.string)
}

/** The type of a message, its error code, and roughly the length of its lists. */
const shape = (body: Raw): string =>
  Object.entries(body)
    .map(([key, value]: [string, unknown]) =>
      key === "type" || key === "code"
        ? label(value)
        : Array.isArray(value)
          ? `${key}${Math.ceil(Math.log2(value.length + 1))}`
          : ""
    )
    .join(" ")
