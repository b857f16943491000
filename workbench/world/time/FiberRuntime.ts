/**
 * What a scheduler can learn about Effect's fibers beyond its documented interface: where a turn begins, and how a
 * fiber was started. Any release of Effect may change both, so they are observed on small programs, not assumed.
 */
import { Effect, Function, type Scheduler, Scope } from "effect"

export interface FiberRuntime {
  /**
   * Whether Effect promises that the running fiber continues until it suspends, as it does for `startImmediately` and
   * `runFork`. Valid only within `Scheduler.shouldYield`, during the fiber's first turn.
   */
  isPromisedItsTurn(): boolean
}

/** Observes the installed Effect. Dies if it behaves in a way that would make an order of fibers wrong. */
export const observe: Effect.Effect<FiberRuntime> = Effect.suspend(() => {
  // Two turns, of which the first is preempted: each of the two interruptions has to cost one task.
  const { counts, tasks } = trace(() => Effect.andThen(Effect.andThen(work, Effect.yieldNow), work), 3)
  const beginnings = counts.filter((count) => count === 1).length
  if (tasks !== 2) {
    return unsupported("a fiber does not yield exactly once when its scheduler asks it to")
  }
  if (counts[0] !== 1 || beginnings !== 2) {
    return unsupported("a fiber does not count the operations of each turn from 1")
  }

  // A fiber does not record how it was started, but its first turn runs on the stack of the function that started it.
  const [promised, preemptible] = [starts.promised.map(stackOf), starts.preemptible.map(stackOf)]
  const isPromised = (stack: Stack) => likeness(stack, promised) >= likeness(stack, preemptible)
  if (!isPromised(stackOf(controls.promised)) || isPromised(stackOf(controls.preemptible))) {
    return unsupported("the stack of a fiber does not show how it was started")
  }
  return Effect.succeed({ isPromisedItsTurn: () => isPromised(stackBelow(stackBelow)) })
})

/** The error for an Effect that does not behave as an order of fibers requires. */
export const unsupported = (problem: string): Effect.Effect<never> =>
  Effect.die(
    new Error(
      `glomers cannot choose the order of fibers with this version of Effect: ${problem}. ` +
        "Update glomers, use an older Effect, or set GLOMERS_FIBERS=fifo to test without random orders."
    )
  )

/** A few operations that never suspend. */
const work = Effect.replicateEffect(
  Effect.suspend(() => Effect.void),
  4
)

/** A program that starts a fiber on the scheduler that is given. */
type Program = (scheduler: Scheduler.Scheduler) => Effect.Effect<unknown>

const immediately = { startImmediately: true }

/** One program for each function of Effect that starts a fiber. */
const starts: Record<"promised" | "preemptible", ReadonlyArray<Program>> = {
  promised: [
    () => Effect.forkChild(work, immediately),
    () => Effect.forkIn(work, Scope.makeUnsafe(), immediately),
    (scheduler) => Effect.sync(() => Effect.runFork(work, { scheduler })),
    (scheduler) => Effect.map(Effect.context(), (context) => Effect.runForkWith(context)(work, { scheduler }))
  ],
  preemptible: [
    () => Effect.forkDetach(work),
    () => Effect.all([work, work], { concurrency: 2 }),
    () => Effect.race(work, work),
    () => Effect.raceFirst(work, work),
    (scheduler) => Effect.sync(() => Effect.runPromiseExit(work, { scheduler }))
  ]
}

/** Other ways to start a fiber, which have to be recognised by their likeness to those above. */
const controls: Record<"promised" | "preemptible", Program> = {
  promised: () => Effect.forkDetach(work, immediately),
  preemptible: () => Effect.forEach([1, 2], () => work, { concurrency: 2 })
}

/** Runs a program to its end, and records what its scheduler sees. It is preempted at the call `preemptedAt`. */
const trace = (program: Program, preemptedAt = 0) => {
  const counts: Array<number> = []
  const stacks = new Map<unknown, Stack>()
  const queue: Array<() => void> = []
  const scheduler: Scheduler.Scheduler = {
    executionMode: "async",
    shouldYield: (fiber) => {
      stacks.set(fiber, stacks.get(fiber) ?? stackBelow(scheduler.shouldYield))
      return counts.push(fiber.currentOpCount) === preemptedAt
    },
    makeDispatcher: () => ({ scheduleTask: (task) => void queue.push(task), flush: Function.constVoid })
  }
  Effect.runFork(program(scheduler), { scheduler })
  // The loop also visits the tasks that are added meanwhile.
  for (const task of queue) {
    task()
  }
  return { counts, stacks: [...stacks.values()], tasks: queue.length }
}

/** Stack frames as text, the innermost first. */
type Stack = ReadonlyArray<string>

/** The stack at the first operation of the fiber that a program starts. */
const stackOf = (program: Program): Stack => trace(program).stacks[1] ?? []

const stackBelow = (callee: (...args: never) => unknown): Stack => {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder = { stack: "" }
  Object.assign(Error, { prepareStackTrace: positions, stackTraceLimit: maxFrames })
  Error.captureStackTrace(holder, callee)
  const frames = holder.stack.split("\n").filter((line) => /:\d+/.test(line))
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  return frames
}

/** The formatters of Node and Vitest also look up names and source maps, which is slow. */
const positions = (_error: Error, sites: ReadonlyArray<NodeJS.CallSite>): string =>
  sites.map((site) => `${site.getFileName()}:${site.getLineNumber()}:${site.getColumnNumber()}`).join("\n")

/** Enough for the schedulers that call each other, Effect's run loop, and the function that started the fiber. */
const maxFrames = 16

/** The highest number of frames that a stack shares with one of the samples, counted from Effect's run loop. */
const likeness = (stack: Stack, samples: ReadonlyArray<Stack>): number =>
  Math.max(
    ...samples.map((sample) => {
      const runLoop = stack.indexOf(sample[0]!)
      const shared = sample.findIndex((frame, index) => frame !== stack[runLoop + index])
      return shared < 0 ? sample.length : shared
    })
  )
