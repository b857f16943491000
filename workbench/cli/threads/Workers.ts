/**
 * The workers that run the seeds of a sweep: threads of this machine, or `glomers worker` on any machine, through
 * queues on a NATS server.
 */
import { Clock, Console, Duration, Effect, Queue, Schema } from "effect"
import { type Nats, retryWhileAway } from "../../nats/Nats.ts"
import type { NatsError } from "../../nats/NatsError.ts"
import * as WorkQueue from "../../nats/WorkQueue.ts"
import { fromText } from "../../data/ExactNumber.ts"
import { LayerNodes, TestPlan } from "../../plan/TestPlan.ts"
import * as Version from "../../plan/Version.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { SweepRecord } from "../../stored-runs/SweepRecord.ts"
import { Seeds } from "../../plan/SeedSet.ts"
import { Counted } from "../../search/Tally.ts"
import * as ThreadPool from "./ThreadPool.ts"

export interface Workers {
  /** The number of ranges to keep in progress: enough for every worker, and few enough to store. */
  capacity(): number

  give(seeds: Seeds): Effect.Effect<void, CannotRun>

  /** Waits for results and returns at most `limit` of them; the batch may be empty. */
  results(limit: number): Effect.Effect<Batch, CannotRun>

  /** Releases the sweep's resources after its last result. */
  readonly finished: Effect.Effect<void>
}

/** The result of a range. If a worker was wrongly considered dead, a range may have several results. */
export interface RangeResult {
  readonly seeds: Seeds
  readonly counted: Counted
}

/** Results. They are delivered again unless they are `confirmed`, which happens once they are stored. */
export interface Batch {
  readonly results: ReadonlyArray<RangeResult>
  readonly confirmed: Effect.Effect<unknown>
}

/** Starts a thread for each of `cores`. They end with the scope. */
export const threads = Effect.fn("Workers.threads")(function* (plan: TestPlan, cores: number) {
  const { count } = yield* ThreadPool.make(cores)
  const scope = yield* Effect.scope
  const results = yield* Queue.unbounded<RangeResult, CannotRun>()
  return {
    capacity: () => 4 * cores,
    give: (seeds) =>
      count(plan, seeds).pipe(
        Effect.flatMap((counted) => Queue.offer(results, { seeds, counted })),
        Effect.onError((cause) => Queue.failCause(results, cause)),
        Effect.forkIn(scope),
        Effect.asVoid
      ),
    results: (limit) =>
      Effect.map(Queue.takeBetween(results, 1, limit), (results) => ({ results, confirmed: Effect.void })),
    finished: Effect.void
  } satisfies Workers
})

/** The number of ranges in the queue or with a worker: those of the next few seconds, within these limits. */
const capacity = { seconds: 4, min: 64, max: 4096 }

/** After this time without any result, ranges that the queue has lost are queued again. */
const patience = Duration.seconds(30)

/** After this time without a first result, the user is told that there may be no worker. */
const soon = Duration.seconds(5)

/**
 * Queues ranges on the NATS server, and withdraws them when the scope ends. Results that arrive later stay on the
 * server for `--resume`. `id` identifies the sweep.
 */
export const remote = Effect.fn("Workers.remote")(function* ({ id, plan }: Pick<SweepRecord, "id" | "plan">) {
  const { answers, tasks } = yield* patiently(openQueues())
  const take = yield* patiently(answers.taker(id))
  const context = yield* Effect.context<Nats>()
  const given = new Map<string, { readonly seeds: Seeds; readonly withdrawn: Effect.Effect<void, NatsError> }>()
  let heardMillis = yield* Clock.currentTimeMillis
  let counting = { fromMillis: heardMillis, results: 0 }
  let perSecond = 0
  let isWaitingForFirst = true

  const give = Effect.fnUntraced(function* (seeds: Seeds) {
    const task = { sweep: id, plan, seeds }
    const name = nameOf(task)
    const withdrawn = yield* patiently(tasks.put(`${build}.${name}`, task))
    given.set(name, { seeds, withdrawn })
  })
  yield* Effect.addFinalizer(() =>
    Effect.forEach(given.values(), ({ withdrawn }) => Effect.ignore(withdrawn), {
      concurrency: 64,
      discard: true
    }).pipe(Effect.timeoutOption("3 seconds"))
  )

  const whileSilent = Effect.fnUntraced(function* (silentMillis: number) {
    if (isWaitingForFirst && silentMillis > Duration.toMillis(soon)) {
      isWaitingForFirst = false
      yield* Console.error(
        `glomers: no worker has answered yet; start one with glomers worker, from the build ${Version.unique}`
      )
    }
    if (silentMillis > Duration.toMillis(patience)) {
      heardMillis = yield* Clock.currentTimeMillis
      // The queue ignores a range that it still has.
      yield* Effect.forEach([...given.values()], ({ seeds }) => give(seeds), { concurrency: 32, discard: true })
    }
  })

  const results = Effect.fnUntraced(function* (limit: number): Effect.fn.Return<Batch, CannotRun, Nats> {
    const taken = yield* patiently(take(limit, Duration.seconds(1)))
    const nowMillis = yield* Clock.currentTimeMillis
    if (taken.length === 0) {
      yield* whileSilent(nowMillis - heardMillis)
      return { results: [], confirmed: Effect.void }
    }
    heardMillis = nowMillis
    isWaitingForFirst = false
    counting.results += taken.length
    const countedMillis = nowMillis - counting.fromMillis
    if (countedMillis >= 1000) {
      perSecond = (counting.results * 1000) / countedMillis
      counting = { fromMillis: nowMillis, results: 0 }
    }
    const results: Array<RangeResult> = []
    for (const { done, value } of taken) {
      const { counted, seeds } = value
      if ("problem" in counted) {
        // Confirmed, so that a resumed sweep runs the range again instead of reading this answer.
        yield* done
        return yield* cannotRun(counted.problem)
      }
      given.delete(nameOf({ sweep: id, seeds }))
      results.push({ seeds, counted })
    }
    const confirmed = Effect.forEach(taken, ({ done }) => done, { concurrency: "unbounded", discard: true })
    return { results, confirmed }
  })

  return {
    capacity: () => Math.min(Math.max(perSecond * capacity.seconds, capacity.min), capacity.max),
    give: (seeds) => Effect.provideContext(give(seeds), context),
    results: (limit) => Effect.provideContext(results(limit), context),
    finished: Effect.ignore(Effect.timeout(answers.close(id), "1 second"))
  } satisfies Workers
})

/** Retries while the server is down. Fails if the server refuses the request, or the connection is closed for good. */
const patiently = <A>(request: Effect.Effect<A, NatsError, Nats>): Effect.Effect<A, CannotRun, Nats> =>
  Effect.mapError(retryWhileAway(request), CannotRun.because)

/** A range of a sweep's seeds. */
const Range = Schema.Struct({ sweep: Schema.String, seeds: Seeds })

/**
 * Seeds of a plan to run. Anyone who reaches the server can queue a task, so a plan must have built-in nodes. Any other
 * plan is dropped in decoding, and leaves a bare range, which the worker answers with a problem.
 */
const Task = Schema.Union([
  Schema.Struct({ ...Range.fields, plan: Schema.Struct({ ...TestPlan.fields, nodes: LayerNodes }) }),
  Range
])
export type Task = typeof Task.Type

/** The result of a task, or the reason why it has no result. */
const Answer = Schema.Struct({
  seeds: Seeds,
  counted: Schema.Union([Counted, Schema.Struct({ problem: Schema.String })])
})

/** Opens the queue of ranges to run, and the queue of their results. */
export const openQueues = Effect.fn("Workers.openQueues")(function* () {
  return {
    tasks: yield* WorkQueue.open("glomers_sweep_tasks", fromText(Task)),
    answers: yield* WorkQueue.open("glomers_sweep_answers", fromText(Answer))
  }
})

/** This build, as part of a task's name. Workers take only tasks of their build: others may run seeds differently. */
export const build = Version.unique.replaceAll(/[^\w-]+/g, "_")

/** The name of a range and of its result, unique among all sweeps. */
export const nameOf = ({ seeds: { first, last }, sweep }: Task): string => `${sweep}.${first}-${last}`
