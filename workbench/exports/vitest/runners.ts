/** `it.runners`: a test of an application that uses Effect's cluster, in a simulated data centre. */
import { Clock, Effect, Exit, type Layer, Option, type Scope } from "effect"
import { isStrike, printAll } from "../../world/faults/Intervention.ts"
import type * as Application from "../effect-cluster/Application.ts"
import { nameOf, parse, print, smallest } from "../effect-cluster/smallest.ts"
import { reliable } from "../../world/network/Network.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import type { Future } from "../../world/time/Seeds.ts"
import { fail } from "./cluster.ts"
import * as FailedTest from "./FailedTest.ts"
import * as RealWork from "./RealWork.ts"
import * as SeededTest from "./SeededTest.ts"
import * as Switches from "./Switches.ts"

/** The data centre, and the seeds of its random choices. */
export interface Options<Size extends number> extends Application.Options<Size>, SeededTest.Options {}

const definedBy =
  (it: SeededTest.It) =>
  <A, E, const Size extends number, A2, E2>(
    name: string,
    application: Layer.Layer<A, E, Application.Platform>,
    options: Options<Size>,
    program: (dataCentre: Application.DataCentre<Size>) => Effect.Effect<A2, E2, A | Application.Platform | Scope.Scope>
  ): void =>
    SeededTest.define(it, name, options, (seed, context) => run(application, options, program, seed, context))

/**
 * Defines a test whose program uses a cluster that runs this application, as in production, see
 * {@link Application.run}. If the program fails, the error has the fewest faults and inputs that cause the failure,
 * and the moment at which the run went wrong.
 * Experimental, like `effect/cluster`: minor releases may change it.
 */
export const runners = SeededTest.withVariants(definedBy)

/** The time limit for finding the smallest case of a failure, and the moment that caused it. */
const atMostMillis = 28_000

/** The test with one seed, or with a case that was found. */
export const run = Effect.fnUntraced(function* <A, E, Size extends number, A2, E2>(
  application: Layer.Layer<A, E, Application.Platform>,
  options: Options<Size>,
  program: (dataCentre: Application.DataCentre<Size>) => Effect.Effect<A2, E2, A | Application.Platform | Scope.Scope>,
  seed: string,
  context: FailedTest.TestContext
) {
  // Other tests load neither Effect's cluster nor SQLite.
  const Application = yield* Effect.promise(() => import("../effect-cluster/Application.ts"))
  const simulation = (chosen: Application.Case, future?: Future) =>
    Application.run(application, options, chosen, program, future)
  const beganMillis = yield* Clock.currentTimeMillis
  const given = parse(seed)
  const real = yield* RealWork.run(simulation(given), ({ exit }) => Exit.isFailure(exit))
  const first = yield* real.exit
  if (Exit.isSuccess(first.exit)) {
    return first.exit.value
  }
  const repeat = (chosen: Application.Case, future?: Future) => real.repeat(simulation(chosen, future))
  const outcome = given.faults === undefined ? yield* smallest(first, repeat) : first
  const { exit, record, repeated } = outcome
  const size = options.runners
  const failsAlike = (chosen: Application.Case, future?: Future) =>
    Effect.map(repeat(chosen, future), (other) => nameOf(other) === nameOf(outcome))
  // No fault begins after another future has branched off.
  const faultsBefore = (fromNanos: number) =>
    repeated.faults.filter(
      (each) => !isStrike(each) || ("seconds" in each && record.originNanos + each.seconds * 1e9 < fromNanos)
    )
  const { find } = yield* Effect.promise(() => import("../../search/TurningPoint.ts"))
  const leftMillis = beganMillis + atMostMillis - (yield* Clock.currentTimeMillis)
  const point = yield* find(
    { name: String(nameOf(outcome)), about: [] },
    { ...record, nodeCount: size, concurrency: size, faults: reliable },
    (future) => failsAlike({ ...repeated, faults: faultsBefore(future.fromNanos) }, future),
    { concurrency: 1, onFound: () => Effect.void }
  ).pipe(Effect.timeoutOption(leftMillis), Effect.map(Option.getOrUndefined))
  // If the recorded faults do not repeat the failure, only the seed does.
  const again = outcome === first ? given : repeated
  // A switch also changes which message gets which latency. It is no cause if other latencies alone fail the test.
  const byLatencies = yield* Effect.findFirst(["1", "2", "3", "4", "5"], (other) =>
    failsAlike(again, { fromNanos: 0, seed: other })
  ).pipe(Effect.provideService(FiberOrder.Search, { switches: [] }))
  const mode = options.fibers ?? FiberOrder.fromEnvironment() ?? "random"
  const test = {
    mode,
    failure: FailedTest.outcomeOf(exit),
    again: Effect.map(repeat(again), (other) => FailedTest.outcomeOf(other.exit))
  }
  const switches = Option.isSome(byLatencies) ? [] : yield* Switches.explain(test)
  const cause = Exit.isFailure(exit) ? exit.cause : first.exit.cause
  const faults = printAll(repeated.faults.filter(isStrike)) || "no faults"
  const inputs = repeated.inputs.length > 0 ? `; inputs ${repeated.inputs.join(" ")}` : ""
  return yield* fail(cause, record, { seed: repeated.seed, size }, context, {
    found: [
      `Smallest case: ${faults}${inputs}`,
      ...real.lines,
      ...switches,
      ...(point?.verdict === "stretch" ? point.text : [])
    ],
    repeated: outcome === first ? seed : print(repeated),
    ...(point !== undefined && { pinpoint: point })
  })
})
