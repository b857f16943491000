/** Searches a stored run for the moment at which it went wrong, prints it, and adds it to the report. */
import { Clock, Console, Effect, Number, Option, Path, SubscriptionRef } from "effect"
import { fileName } from "../../../pages/data/PageData.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import { maxFutures } from "../../../search/pinpoint.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import { isUnjudged, mainProblem, verdict } from "../../../plan/TestReport.ts"
import { failureOf } from "../../../search/tryFuture.ts"
import * as TurningPoint from "../../../search/TurningPoint.ts"
import * as TextFile from "../../../stored-runs/TextFile.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import { cpuMillisOf } from "../../../world/guests/lockstep/Usage.ts"
import * as ProgressLine from "../../output/ProgressLine.ts"
import { folderOf, sinceThen } from "../../testing/replayRun.ts"
import * as ThreadPool from "../../threads/ThreadPool.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"
import { openRun } from "../../inspecting/openRun.ts"
import * as RunPage from "../../inspecting/RunPage.ts"

/** Prints the answer as text, or as a line of JSON. If it is interrupted, prints the best answer so far. */
export const pinpointRun = Effect.fn("pinpointRun")(function* ({ atMost, json, run: name }: Input<typeof parameters>) {
  const path = yield* Path.Path
  const run = yield* openRun(name, { cleansUp: true })
  if (StoredRun.isOfMaelstrom(run)) {
    return yield* cannotRun(`${name} is a run of Maelstrom, which has no seed to repeat it`)
  }
  const stored = yield* StoredRun.repeatable(run)
  const { file, report } = stored
  if (isUnjudged(report.results)) {
    return yield* cannotRun(`${name} was interrupted before its verdict: repeat it with glomers replay`)
  }
  if (verdict(report) === "no verdict") {
    return yield* cannotRun(`${name} has no verdict: see glomers check`)
  }
  const problem = mainProblem(report)
  if (problem === undefined) {
    yield* json ? Console.log("null") : Effect.void
    return yield* Console.error(
      `glomers: ${name} has no anomaly (${ReportTable.title(report)}), so there is nothing to find`
    )
  }
  const { kind } = stored.plan.nodes
  if (kind === "process" || kind === "cluster") {
    return yield* cannotRun(
      `${file} is a run of ${kind === "process" ? "processes" : "a cluster"}, which cannot be repeated exactly; --simulated runs many programs in simulated time`
    )
  }
  const { changes, nodes } = yield* sinceThen(stored, folderOf(run))
  if (changes.length > 0) {
    return yield* cannotRun(`${changes[0]}: run the test again`)
  }
  const plan = { ...stored.plan, nodes }

  const { folder } = run
  const history = yield* StoredRun.history(run)
  const journal = (yield* StoredRun.messages(run, history)) ?? []
  const failure = failureOf(plan, history, problem)
  const { future, size: concurrency } = yield* ThreadPool.makeFor(Infinity)
  const { fails, originNanos } = yield* future(plan, failure)
  if (!fails) {
    return yield* cannotRun(`${name} does not fail in this way again: its program may have changed`)
  }

  const beganMillis = yield* Clock.currentTimeMillis
  const beganCpuMillis = cpuMillisOfAll()
  const usedShare = () => (cpuMillisOfAll() - beganCpuMillis) / (atMost * 1000)
  const print = (point: TurningPoint.TurningPoint) =>
    Console.log(json ? JSON.stringify(point) : TurningPoint.lines(point, report.smallest?.steps).join("\n"))
  let tried = 0
  let soFar: TurningPoint.TurningPoint | undefined
  const search = (progress: SubscriptionRef.SubscriptionRef<string>) =>
    TurningPoint.find(
      failure,
      // Stored messages use the history's time.
      { ...plan.options, history, journal, originNanos: 0 },
      ({ fromNanos, seed }) =>
        Effect.map(future(plan, failure, { fromNanos: fromNanos + originNanos, seed }), ({ fails }) => {
          tried += 1
          return fails
        }),
      {
        concurrency,
        isTimeUp: () => usedShare() >= 1,
        onFound: Effect.fnUntraced(function* (point) {
          soFar = point
          // The search ends at the latest when its futures or its CPU time are used up.
          const done = Math.min(1, Math.max(tried / maxFutures, usedShare()))
          const left = ((((yield* Clock.currentTimeMillis) - beganMillis) / 1000) * (1 - done)) / done
          yield* SubscriptionRef.set(progress, `${tried} replays so far, at most ${Math.ceil(left)} s left`)
        })
      }
    )
  const shown = { initial: "", describe: (text: string) => text, isEager: true }
  const point = yield* ProgressLine.showing(`${name}, ${failure.name}`, shown, search, json).pipe(
    Effect.onInterrupt(() =>
      soFar === undefined ? Effect.void : Effect.andThen(Console.error("glomers: interrupted, so far:"), print(soFar))
    )
  )
  yield* print(point)
  yield* TextFile.write(path.join(folder, TurningPoint.fileName), TurningPoint.encode(point))
  const page = yield* RunPage.make(run, name)
  yield* Option.isSome(page) ? TextFile.write(path.join(folder, fileName), page.value) : Effect.void
}, Effect.scoped)

/** The futures run on other threads, and their nodes may be child processes. */
const cpuMillisOfAll = (): number =>
  Number.sumAll(Object.values(process.cpuUsage())) / 1000 + cpuMillisOf(process.pid, "children")
