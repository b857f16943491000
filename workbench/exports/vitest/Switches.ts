/** Reduces a failure to the fewest switches between fibers, and explains it by the lines of a recorded run. */
import { Array as Arr, Clock, Context, Effect, Option, Scheduler, type Scope } from "effect"
import { minimize } from "../../search/shrink/Shrink.ts"
import { type Mode, Search, type Switch } from "../../world/time/FiberOrder.ts"
import { hang } from "./FailedTest.ts"
import * as Trace from "./Trace.ts"
import * as TraceText from "./TraceText.ts"

export interface Test {
  readonly mode: Mode | undefined
  /** The name of the way in which the test has failed, see `FailedTest.outcomeOf`. */
  readonly failure: string | undefined
  /** Repeats the test with its seed, and returns the name of its failure. Closing the scope ends its fibers. */
  readonly again: Effect.Effect<string | undefined, never, Scope.Scope>
  /** The time that the runs of `again` have spent in their set-up and teardown so far. */
  readonly hookMillis?: () => number
  /** Whether an earlier run without switches has passed. */
  readonly hasPassed?: boolean
  /** Whether all fibers that run at present belong to the test. Otherwise its fibers inherit the context of `again`. */
  readonly isAlone?: () => boolean
  /** Whether to name the timeouts and errors that no switch has caused. In a cluster, most of them are routine. */
  readonly namesTimeouts?: boolean
}

/** How long the search may take without and with hooks, how many switches it explains, and how far it moves each. */
const limits = { millis: 15_000, millisWithHooks: 120_000, switches: 5, turns: 50, operations: 100 }

/** The line that follows if a seed does not repeat its failure. */
export const outlivingState =
  "Fibers or state that outlive a run, such as those of `layer`, can cause that; provide the layer inside the test."

const notRepeated = ["This seed did not fail in the same way a second time, so its command may pass.", outlivingState]

const failsByNow = [
  "The test passed its first run, but now fails without any switch between fibers, so the seed's command may pass.",
  outlivingState
]

/** Returns lines for the error of a failed test: the switches that it needs, its timeouts, and where it hangs. */
export const explain = Effect.fnUntraced(function* (test: Test) {
  const outcomeWith = (search: (typeof Search)["Service"]) =>
    Effect.scoped(Effect.provideService(test.again, Search, search))
  const beganAt = yield* Clock.currentTimeMillis
  const isOver = (now: number): boolean =>
    now - beganAt > Math.min(limits.millis + (test.hookMillis?.() ?? 0), limits.millisWithHooks)
  const fails = (switches: ReadonlyArray<Switch>) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) =>
      isOver(now) ? Effect.succeed(false) : Effect.map(outcomeWith({ switches }), (name) => name === test.failure)
    )
  const unswitched = test.mode === "random" ? yield* outcomeWith({ switches: [] }) : test.failure
  if (unswitched === test.failure) {
    return yield* withoutSwitches(test)
  }
  const drawn: Array<Switch> = []
  if ((yield* outcomeWith({ onSwitch: (made) => drawn.push(made) })) !== test.failure || drawn.length === 0) {
    return notRepeated
  }
  const left = yield* minimize(drawn, fails)
  const fewest = Option.getOrElse(yield* Effect.findFirst(singlesFor(left), fails), () => left)
  const all = `the seed's ${drawn.length === 1 ? "1 switch" : `${drawn.length} switches`} between fibers`
  const summary =
    unswitched === undefined
      ? `It passes without ${all}, and fails with ${fewest.length}.`
      : `It fails in another way without ${all}, and in this way with ${fewest.length}.`
  if (fewest.length > limits.switches) {
    return [summary, ...(yield* recorded(test, fewest)).ending]
  }
  // The earliest and the latest position at which a switch still fails the test enclose the critical section.
  const first = yield* moved(fewest, -1, fails)
  const earliest = yield* recorded(test, first)
  const latest = yield* recorded(test, yield* moved(fewest, 1, fails))
  const gaps = [...earliest.marks].flatMap(([turn, mark]) => {
    const isLate = mark.isFirstTurn && first.length === 1 && first[0]![1] === firstOperation
    return TraceText.gap(mark, latest.marks.get(turn) ?? mark, isLate)
  })
  return [summary, ...gaps, ...earliest.ending]
}, Trace.exclusively)

/** Explains a failure that needs no switch. */
const withoutSwitches = Effect.fnUntraced(function* (test: Test) {
  if (test.failure !== hang && test.namesTimeouts !== true) {
    return []
  }
  const { ending, failure, isRepeated } = yield* recorded(test, [])
  if (!isRepeated) {
    return notRepeated
  }
  if (test.hasPassed === true) {
    return [...failsByNow, ...ending]
  }
  const summary =
    test.mode === "random" && failure?.isShared ? ["It also fails without any switch between fibers."] : []
  return [...summary, ...ending, ...(failure?.lines ?? [])]
})

/** Returns where the fibers wait if a test hangs with all switches of its seed. */
export const whereItHangs = (test: Pick<Test, "again" | "isAlone">): Effect.Effect<ReadonlyArray<string>> =>
  Trace.exclusively(Effect.map(recorded({ ...test, failure: hang }), ({ ending }) => ending))

/** Repeats a test with these switches. Returns each by its turn, and the lines about the rest of the run. */
const recorded = Effect.fnUntraced(function* (test: Omit<Test, "mode">, switches?: ReadonlyArray<Switch>) {
  const marks = new Map<number, TraceText.Mark>()
  const search: (typeof Search)["Service"] = {
    ...(switches && { switches }),
    onSwitch: ([turn], fiber, isFirstTurn = false) => {
      const traced = fiber && trace.fibers.get(fiber)
      // A fiber that has not run during the recording has no lines.
      if (fiber === undefined || traced !== undefined) {
        marks.set(turn, { trace, at: traced && Trace.positionOf(traced), index: trace.steps.length, isFirstTurn })
      }
    }
  }
  // Fibers on Effect's own scheduler may surround a simulation, for example to limit its time.
  const isSimulated = (context: Context.Context<never>) =>
    Context.get(context, Search) === search &&
    !(Context.get(context, Scheduler.Scheduler) instanceof Scheduler.MixedScheduler)
  const trace = yield* Trace.record((context) => test.isAlone?.() === true || isSimulated(context))
  if ((yield* Effect.provideService(test.again, Search, search)) !== test.failure) {
    return { marks: new Map<number, TraceText.Mark>(), ending: [], isRepeated: false }
  }
  const hangs = test.failure === hang
  const ending = [
    ...(hangs || test.namesTimeouts ? TraceText.interruptions(trace, switches ? [...marks.values()] : [], hangs) : []),
    ...(hangs ? [...TraceText.failures(trace), ...TraceText.waits(trace)] : [])
  ]
  return { marks, ending, isRepeated: true, failure: hangs ? undefined : TraceText.failure(trace) }
}, Effect.scoped)

/** The earliest operation of a turn before which a fiber can be preempted. */
const firstOperation = 2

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
    for (let to = first + step; to >= firstOperation && Math.abs(to - first) <= limits.operations; to += step) {
      if (!(yield* fails(best.with(index, [turn, to])))) {
        break
      }
      best = best.with(index, [turn, to])
    }
  }
  return best
})
