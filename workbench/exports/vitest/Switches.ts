/** Reduces a failure to the fewest switches between fibers, and finds the source lines around each switch. */
import { Array as Arr, Clock, Effect, Fiber, Function, Option, type Scope, Semaphore, Utils } from "effect"
import { existsSync, readFileSync } from "node:fs"
import { relative } from "node:path"
import { minimize } from "../../search/shrink/Shrink.ts"
import { type Mode, Search, type Switch } from "../../world/time/FiberOrder.ts"
import { replace } from "../../world/time/HostWork.ts"

/** How long the search may take, how many switches it explains, and how far it moves each. */
const limits = { millis: 15_000, switches: 5, turns: 50, operations: 100 }

/** A search replaces global methods, so concurrent tests take turns. */
const exclusively = Function.flow(
  Effect.scoped<ReadonlyArray<string>, never, Scope.Scope>,
  Semaphore.makeUnsafe(1).withPermits(1)
)

/**
 * Returns lines for the error of a failed test, or none if the test also fails without switches. `failsAgain` repeats
 * the test with its seed, and returns whether it fails in the same way.
 */
export const explain = Effect.fnUntraced(function* (mode: Mode | undefined, failsAgain: Effect.Effect<boolean>) {
  if (mode !== "random") {
    return []
  }
  // The test has printed its output once already.
  yield* replace(console, "log", Function.constVoid)
  const endMillis = (yield* Clock.currentTimeMillis) + limits.millis
  const fails = (switches: ReadonlyArray<Switch>) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) =>
      now > endMillis ? Effect.succeed(false) : Effect.provideService(failsAgain, Search, { switches })
    )
  const drawn: Array<Switch> = []
  const recorded = Effect.provideService(failsAgain, Search, { onSwitch: (made) => drawn.push(made) })
  if ((yield* fails([])) || !(yield* recorded) || drawn.length === 0) {
    return []
  }
  const left = yield* minimize(drawn, fails)
  const fewest = Option.getOrElse(yield* Effect.findFirst(singlesFor(left), fails), () => left)
  const all = drawn.length === 1 ? "1 switch" : `${drawn.length} switches`
  const summary = `It passes without the seed's ${all} between fibers, and fails with ${fewest.length}.`
  if (fewest.length > limits.switches) {
    return [summary]
  }
  // The earliest and the latest position at which a switch still fails the test enclose the critical section.
  const [earliest, latest] = yield* Effect.forEach([-1, 1], (step) =>
    Effect.flatMap(moved(fewest, step, fails), (switches) => placesOf(switches, failsAgain))
  )
  const lines = [summary]
  for (const [index, { after, before, others, title }] of earliest!.entries()) {
    const next = latest![index]?.before ?? before
    const around = after === next ? quote("at", after) : [...quote("after", after), ...quote("before", next)]
    lines.push(title, ...around, ...others.flatMap((place) => quote("meanwhile", place)))
  }
  return earliest!.some(({ isFirstTurn }) => isFirstTurn) ? [...lines, ...aboutFirstTurn] : lines
}, exclusively)

/** Whether such a switch can happen in production depends on callers that the test does not show. */
const aboutFirstTurn = [
  "The failure needs a switch in a fiber's first turn. Effect makes one if the fiber does more work before these lines.",
  "If it never does, wrap the code that starts it in Effect.provideService(Scheduler.PreventSchedulerYield, true)."
]

/**
 * Single switches that may replace several. A switch can change the numbers of later turns, and may be needed only for
 * that. So this tries the same operations in the preceding turns: all in a short test, and the last in a long test
 * whose switches are too many to explain.
 */
const singlesFor = (switches: ReadonlyArray<Switch>): ReadonlyArray<ReadonlyArray<Switch>> => {
  const [last = 0] = switches.at(-1) ?? []
  const isShort = last < limits.turns
  if (switches.length <= (isShort ? 1 : limits.switches)) {
    return []
  }
  const turns = Arr.range(Math.max(1, last - limits.turns), last)
  const tried = isShort ? switches : switches.slice(-1)
  return turns.flatMap((turn) => tried.map(([, operation]): ReadonlyArray<Switch> => [[turn, operation]]))
}

/** Moves each switch through its turn for as long as the test fails. */
const moved = Effect.fnUntraced(function* (
  switches: ReadonlyArray<Switch>,
  step: number,
  fails: (switches: ReadonlyArray<Switch>) => Effect.Effect<boolean>
) {
  let best = switches
  for (const [index, [turn, first]] of switches.entries()) {
    for (let to = first + step; to >= 2 && Math.abs(to - first) <= limits.operations; to += step) {
      if (!(yield* fails(best.with(index, [turn, to])))) {
        break
      }
      best = best.with(index, [turn, to])
    }
  }
  return best
})

/** A fiber has reached a `yield*`, or has received its result. */
interface Step {
  readonly fiber: unknown
  readonly isDone: boolean
  readonly stack?: string
}

/** Repeats a test, and records every `yield*` of an effect: each calls `SingleShotGen.next` on entry and on return. */
const placesOf = Effect.fnUntraced(function* (switches: ReadonlyArray<Switch>, test: Effect.Effect<boolean>) {
  const steps: Array<Step> = []
  const marks: Array<readonly [index: number, fiber: unknown, name: string | undefined, isFirstTurn: boolean]> = []
  const { next } = Utils.SingleShotGen.prototype
  yield* replace(Utils.SingleShotGen.prototype, "next", function traced(this: unknown, value) {
    const result = next.call(this, value)
    steps.push({ fiber: Fiber.getCurrent(), isDone: result.done === true })
    Error.captureStackTrace(steps.at(-1)!, traced)
    return result
  })
  yield* Effect.provideService(test, Search, {
    switches,
    onSwitch: (_, fiber, isFirstTurn = false) =>
      marks.push([steps.length, fiber, fiber?.cache.stackFrame?.name, isFirstTurn])
  })

  return marks.map(([index, fiber, name, isFirstTurn]) => {
    const isOwn = (step: Step) => step.fiber === fiber
    const [past, future] = [steps.slice(0, index).toReversed(), steps.slice(index)]
    const [ownPast, ownFuture] = [past.filter(isOwn), future.filter(isOwn)]
    const meanwhile = future.slice(0, ownFuture[0] && future.indexOf(ownFuture[0]))
    const unseen = steps.some(isOwn) ? "" : " (write its code with Effect.gen to see its lines)"
    return {
      isFirstTurn,
      title: fiber
        ? `A fiber yields${name ? ` in ${name}` : ""}${unseen}:`
        : "A timer or message overtakes ready fibers:",
      // A fiber without a generator is located by the last line of any fiber, which usually started it.
      after: placesIn(ownPast.filter(({ isDone }) => isDone))[0] ?? placesIn(past)[0],
      before: placesIn([...ownFuture.slice(0, 10), ...ownPast.slice(0, 1)])[0],
      others: placesIn(meanwhile.filter(({ isDone }) => !isDone)).slice(0, 3)
    }
  })
}, Effect.scoped)

/** The distinct `file:line` of the first steps, outside glomers. Libraries count only if no other line does. */
const placesIn = (steps: ReadonlyArray<Step>): ReadonlyArray<string> => {
  const frame = /^ +at (?:.*? \()?(?:file:\/\/)?(.*:\d+):\d+\)?$/m
  const all = new Set(steps.slice(0, 200).flatMap(({ stack = "" }) => frame.exec(stack)?.[1] ?? []))
  const outside = [...all].filter((place) => !/workbench\W(world|run|exports)/.test(place))
  const own = outside.filter((place) => !place.includes("node_modules"))
  return own.length > 0 ? own : outside
}

const quote = (label: string, place = ""): ReadonlyArray<string> => {
  const [, file = "", line] = /^(.*):(\d+)$/.exec(place) ?? []
  const code = existsSync(file) ? readFileSync(file, "utf8").split("\n")[Number(line) - 1] : undefined
  return code === undefined ? [] : [`  ${label.padEnd(9)} ${relative(".", place)}  ${code.trim()}`]
}
