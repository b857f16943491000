/** Describes a recorded run by the lines of the user's program: its switches, interruptions, errors and waits. */
import { Array as Arr, Cause, Duration, Exit } from "effect"
import * as FailedTest from "./FailedTest.ts"
import * as Site from "./Site.ts"
import * as Trace from "./Trace.ts"

/** A switch in a recorded run. */
export interface Mark {
  readonly trace: Trace.Trace
  /** The number of steps before the switch. */
  readonly index: number
  /** The fiber that yields. Undefined if an event overtakes the fibers that are ready. */
  readonly at: Trace.Position | undefined
  readonly isFirstTurn: boolean
}

/** How many lines, callers, events of one kind and groups of fibers are shown, and how many steps are read for each. */
const limits = { lines: 6, callers: 3, events: 2, groups: 12, steps: 1000 }

/** The gap between the earliest and the latest position of a switch. `isLate` means that it begins with the fiber. */
export const gap = (earliest: Mark, latest: Mark, isLate: boolean): ReadonlyArray<string> => {
  const { at } = earliest
  if (at === undefined) {
    return overtaking(earliest)
  }
  const forkedAt = originOf(at)
  const around = (placeOf: PlaceOf) => {
    const [after, before] = [lineBefore(earliest, placeOf), lineAfter(latest, placeOf)]
    const lines =
      after?.place === before
        ? Site.quote("in", before)
        : [...Site.quote(after?.hasEnded ? "after" : "in or after", after?.place), ...Site.quote("before", before)]
    const isOnlyFork = [after?.place, before].every((place) => place === undefined || place === forkedAt)
    return [...(isLate || isOnlyFork ? Site.quote("forked at", forkedAt) : []), ...(isOnlyFork ? [] : lines)]
  }
  // The lines of a library help only if the user's program has none.
  const own = [around(Site.placeOf), around(Site.anyPlaceOf)].find((lines) => lines.length > 0) ?? [noLines]
  const between = stepsIn(earliest)
  const others = linesBegunIn(between)
  const interruption = interruptionOf(earliest)
  const victim = at.isInterrupted ? "it before this gap" : "it in this gap"
  return [
    `A fiber yields${inName(at)}:`,
    ...own,
    ...others.flatMap((place) => Site.quote("meanwhile", place)),
    ...(interruption === undefined ? [] : [titleOf(interruption, victim), ...sourceOf(interruption)]),
    ...(isLate && interruption === undefined && forkedAt !== undefined ? tooLate(forkedAt, others, between) : [])
  ]
}

type PlaceOf = typeof Site.placeOf

const noLines = "  No line is known. To see the lines of an effect, build it inside Effect.gen."

/** The steps of other fibers until the fiber of a switch continues. */
const stepsIn = ({ at, index, trace }: Mark): ReadonlyArray<Trace.Step> =>
  Arr.takeWhile(trace.steps.slice(index), ({ by, kind }) => by !== at?.of || kind !== "runs")

/** The interruption that reaches the fiber of a switch before that fiber continues. */
const interruptionOf = (mark: Mark): Trace.Interruption | undefined => {
  const end = mark.index + stepsIn(mark).length
  return mark.trace.interruptions.find(({ index, victims }) => index <= end && victims[0]!.of === mark.at?.of)
}

const interruptionIn = (mark: Mark): Trace.Interruption | undefined =>
  mark.at?.isInterrupted ? undefined : interruptionOf(mark)

/** The last line that the fiber has begun or ended before the switch. */
const lineBefore = ({ at, index, trace }: Omit<Mark, "isFirstTurn">, placeOf: PlaceOf) => {
  const own = trace.steps.slice(0, index).filter(({ by }) => by === at?.of)
  const step = own.slice(-limits.steps).findLast((each) => placeOf(each.site) !== undefined)
  return step && { place: placeOf(step.site), hasEnded: step.kind === "ends" }
}

/** The line that the fiber has reached at the switch, or is in, or else begins next. */
const lineAfter = (mark: Mark, placeOf: PlaceOf): string | undefined => {
  const { at, index, trace } = mark
  const last = lineBefore(mark, placeOf)
  // The next lines of an interrupted fiber are its finalizers.
  const future = interruptionIn(mark) === undefined ? trace.steps.slice(index) : []
  const own = future.filter(({ by, kind }) => by === at?.of && kind === "begins").slice(0, limits.steps)
  const next = own.find(({ site }) => placeOf(site) !== undefined)
  return placeOf(at?.reached?.site) ?? (last?.hasEnded === false ? last.place : placeOf(next?.site))
}

/** The lines that begin in these steps, without those that only call another of them. */
const linesBegunIn = (steps: ReadonlyArray<Trace.Step>): ReadonlyArray<string> => {
  const own = steps.slice(0, limits.steps).filter(({ site }) => Site.placeOf(site) !== undefined)
  const innermost = own.filter(
    ({ by, kind }, index) => kind === "begins" && !(own[index + 1]?.by === by && own[index + 1]?.kind === "begins")
  )
  return Site.distinct(innermost.map(({ site }) => site)).slice(0, limits.lines)
}

/** Explains a switch that fails the test even before the fiber's first line. */
const tooLate = (forkedAt: string, others: ReadonlyArray<string>, between: ReadonlyArray<Trace.Step>) => {
  const ends = between.slice(0, limits.steps).filter(({ kind }) => kind === "ends")
  const [only, ...more] = Arr.intersection(others, Site.distinct(ends.map(({ site }) => site)))
  const when = only === undefined || more.length > 0 ? "the other fibers continue" : `line ${numberOf(only)} runs`
  return [
    `The fiber that line ${numberOf(forkedAt)} forked has not got far enough when ${when}.`,
    "If the program relies on that fiber's first steps, wait until it is ready, for example with a Deferred that it",
    "completes, or take those steps before the fork."
  ]
}

const numberOf = (place: string): string => place.slice(place.lastIndexOf(":") + 1)

const overtaking = ({ index, trace }: Mark): ReadonlyArray<string> => {
  const title = "A timer or message overtakes ready fibers:"
  const [woken, ...future] = trace.steps.slice(index, index + limits.steps)
  if (woken?.woken === undefined) {
    return [title, ...linesBegunIn(future).flatMap((place) => Site.quote("then", place))]
  }
  const { at, nanos } = woken.woken
  const earlier = trace.steps.slice(0, index).findLast((step) => step.woken !== undefined)?.woken
  return [
    title,
    ...Site.quote("timer", whereIs(at)),
    ...(earlier?.nanos === nanos ? Site.quote("due with", whereIs(earlier.at)) : []),
    ...linesBegunIn(Arr.takeWhile(future, ({ by }) => by === woken.by)).flatMap((place) => Site.quote("then", place))
  ]
}

/** The last timeouts, and if the test hangs, other interruptions too. Those in the gaps of `marks` are left out. */
export const interruptions = (trace: Trace.Trace, marks: ReadonlyArray<Mark>, hangs: boolean) => {
  const named = new Set(marks.map(interruptionIn))
  const texts = trace.interruptions
    .filter((each) => !named.has(each) && (each.timer !== undefined || (hangs && each.by?.isInterrupted === false)))
    .slice(-limits.steps)
    .flatMap((each) => {
      const source = sourceOf(each)
      const victim = each.victims[0]!
      const isUnstarted = !victim.hasStarted && each.by !== undefined && originOf(victim) !== whereIs(each.by)
      const places = isUnstarted
        ? Site.quote("forked at", originOf(victim))
        : Arr.dedupe(each.victims.flatMap((at) => quoteOpen("waits in", at))).slice(0, limits.lines)
      // Libraries interrupt their own fibers all the time, such as the timer of a timeout that was not needed.
      const isRoutine = source.length === 0 || (places.length === 0 && each.timer === undefined)
      const title = titleOf(each, isUnstarted ? "a fiber before it starts" : "a fiber")
      return isRoutine ? [] : [[title, ...source, ...places].join("\n")]
    })
  return Arr.dedupe(texts.toReversed()).slice(0, limits.events).toReversed()
}

const titleOf = ({ timer }: Trace.Interruption, victim: string): string =>
  timer === undefined
    ? `An interruption reaches ${victim}:`
    : `A timeout of ${Duration.format(timer.duration)} interrupts ${victim}:`

const sourceOf = ({ by, timer }: Trace.Interruption): ReadonlyArray<string> =>
  timer === undefined ? Site.quote("from", by && whereIs(by)) : Site.quote("timeout", whereIs(timer.at))

/**
 * Where the error of a failed test arose, and the lines that other fibers ran while that fiber waited. `isShared` is
 * whether there are such lines. Undefined if the error's own stack says all that is known.
 */
export const failure = (trace: Trace.Trace) => {
  const test = [...trace.fibers.values()].find((each) => each.origin === undefined && causeOf(each) !== undefined)
  const found = test && sourceOfError(test)
  if (found === undefined) {
    return undefined
  }
  const { at, index } = found
  const since = trace.steps.findIndex(({ by }) => by === at.of)
  const others = linesRunIn(trace.steps.slice(since, index).filter(({ by }) => by !== at.of))
  const cause = causeOf(at.of)!
  const created = Site.placeOf(FailedTest.errorOf(cause))
  const [innermost, ...callers] = Cause.hasDies(cause) && created !== undefined ? [created] : openLines(at)
  const own =
    innermost === undefined
      ? Site.quote("after", lineBefore({ at, trace, index }, Site.placeOf)?.place)
      : [
          ...Site.quote("in", innermost),
          ...callers.filter((place) => place !== originOf(at)).flatMap((place) => Site.quote("called in", place))
        ]
  if (own.length === 0 || (others.length === 0 && created !== undefined)) {
    return undefined
  }
  const lines = [
    `${at.of === test ? "The test" : "A fiber"} fails${inName(at)}:`,
    ...own,
    ...Site.quote("forked at", originOf(at)),
    ...others.flatMap((place) => Site.quote("meanwhile", place))
  ]
  return { lines, isShared: others.length > 0 }
}

const causeOf = ({ fiber }: Trace.Traced): Cause.Cause<unknown> | undefined => {
  const exit = fiber.pollUnsafe()
  return exit !== undefined && Exit.isFailure(exit) && !Cause.hasInterruptsOnly(exit.cause) ? exit.cause : undefined
}

/** Follows the error with which a fiber has ended to the descendant that had it first. */
const sourceOfError = (traced: Trace.Traced): Trace.Failure | undefined => {
  const [cause, own] = [causeOf(traced), traced.failure]
  if (cause === undefined || own === undefined || own.error !== Cause.squash(cause)) {
    return undefined
  }
  const child = traced.children.findLast((each) => causeOf(each) !== undefined && each.failure?.error === own.error)
  return (own.isYielded || child === undefined ? undefined : sourceOfError(child)) ?? own
}

/** The last lines that begin or end in these steps, without those that only call another of them. */
const linesRunIn = (steps: ReadonlyArray<Trace.Step>): ReadonlyArray<string> => {
  const own = steps.slice(-limits.steps).filter(({ site }) => Site.placeOf(site) !== undefined)
  const innermost = own.filter(({ by, kind }, index) => {
    const inner = own[kind === "begins" ? index + 1 : index - 1]
    return inner?.by !== by || inner.kind !== kind
  })
  return Site.distinct(innermost.map(({ site }) => site)).slice(-limits.lines)
}

/** The last forked fibers that have failed, since the others may wait for them. */
export const failures = (trace: Trace.Trace): ReadonlyArray<string> => {
  const failed = [...trace.fibers.values()].flatMap((traced) => {
    const cause = causeOf(traced)
    const isError = cause !== undefined && !Cause.isDone(Cause.squash(cause))
    return isError ? [{ at: Trace.positionOf(traced), error: FailedTest.errorOf(cause) }] : []
  })
  const texts = failed.slice(-limits.groups).flatMap(({ at, error }) => {
    const begun = trace.steps.filter(({ by, kind }) => by === at.of && kind === "begins").slice(-limits.steps)
    const last = Site.placeOf(begun.findLast(({ site }) => Site.placeOf(site) !== undefined)?.site)
    const lines = [...Site.quote("last line", last), ...Site.quote("forked at", originOf(at))]
    return lines.length === 0
      ? []
      : [[`A fiber has failed with ${String(error).split("\n", 1)[0]}`, ...lines].join("\n")]
  })
  return Arr.dedupe(texts).slice(-limits.events)
}

/** Where the fibers are that have not ended. Fibers at the same lines form a group, and the test comes last. */
export const waits = (trace: Trace.Trace): ReadonlyArray<string> => {
  const alive = [...trace.fibers.values()].filter(Trace.isAlive).map(Trace.positionOf)
  const textOf = (at: Trace.Position): ReadonlyArray<string> => {
    const forkedAt = originOf(at)
    const isInLine = openLines(at).length > 0
    const last = isInLine ? undefined : lineBefore({ at, trace, index: Infinity }, Site.placeOf)?.place
    const after = last === forkedAt ? [] : Site.quote("after", last)
    const lines = [...quoteOpen("in", at), ...after, ...Site.quote("forked at", forkedAt)]
    const where = after.length > 0 ? " outside its lines, for example in a finalizer" : inName(at)
    const title = `${where}${at.isInterrupted ? ", in spite of an interruption" : ""}:`
    return lines.length === 0 ? [] : [[title, ...lines].join("\n")]
  }
  const unforked = alive.filter((at) => originOf(at) === undefined && textOf(at).length > 0)
  // A wrapper around the whole test, such as `TestClock.withLive`, runs it in a fiber that no line has forked.
  const test = unforked.find((at) => at.of.origin === undefined) ?? (unforked.length === 1 ? unforked[0] : undefined)
  const texts = alive
    .filter((at) => at !== test)
    .slice(-limits.steps)
    .flatMap(textOf)
  const groups = Object.entries(Arr.groupBy(texts, (text) => text))
    // Fibers that have lines of their own come first.
    .toSorted(([a], [b]) => Number(/\n {2}(in|after) /.test(b)) - Number(/\n {2}(in|after) /.test(a)))
    .map(([text, { length }]) => `${length === 1 ? "A fiber waits" : `${length} fibers wait`}${text}`)
  const all = [
    ...groups.slice(0, limits.groups),
    ...(groups.length > limits.groups ? ["More fibers wait at other lines."] : []),
    ...(test === undefined ? [] : [`The test waits${textOf(test)[0]}`])
  ]
  return all.length === 0 && alive.length > 0 ? ["The test waits:", noLines] : all
}

/** The line that a fiber is in, and its callers. The line that has forked the fiber is not one of its own. */
const quoteOpen = (label: string, at: Trace.Position): ReadonlyArray<string> =>
  openLines(at)
    .filter((place) => place !== originOf(at))
    .flatMap((place, index) => Site.quote(index === 0 ? label : "called in", place))

/** The lines that a fiber has begun and not ended, the innermost first. */
const openLines = ({ open }: Trace.Position): ReadonlyArray<string> => {
  const places = new Set<string>()
  for (let line = open; line !== undefined && places.size <= limits.callers; line = line.outer) {
    Site.distinct([line.site]).forEach((place) => places.add(place))
  }
  return [...places]
}

/** The line that a fiber is in, or else the line that forked it. */
export const whereIs = (at: Trace.Position): string | undefined => openLines(at)[0] ?? originOf(at)

const originOf = ({ of: { origin } }: Trace.Position): string | undefined => origin && whereIs(origin)

const inName = ({ name }: Trace.Position): string => (name ? ` in ${name}` : "")
