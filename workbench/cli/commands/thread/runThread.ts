/** Runs tests on this worker thread for the thread that started it. */
import * as NodeWorkerRunner from "@effect/platform-node/NodeWorkerRunner"
import { Effect, Stream, SubscriptionRef } from "effect"
import { RpcServer } from "effect/rpc"
import * as Garbage from "../../../world/guests/Garbage.ts"
import * as Guest from "../../../world/guests/Guest.ts"
import { notStarted } from "../../../run/TestProgram.ts"
import { CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import { silenceOf } from "../../../search/silenceOf.ts"
import { tryFuture } from "../../../search/tryFuture.ts"
import { explorePlan } from "../../../search/explorePlan.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import * as RunPage from "../../inspecting/RunPage.ts"
import * as TestRun from "../../testing/TestRun.ts"
import { withPrograms } from "../../testing/withPrograms.ts"
import { countSeeds } from "../../../search/Tally.ts"
import { OnShrinking } from "../../threads/StoppedShrinking.ts"
import { ownCounts, shareSeed, shareShrinking, TestRpcs } from "../../threads/ThreadPool.ts"

const handlers = TestRpcs.toLayer({
  run: ({ output, plan }) => TestRun.run(plan, output),
  follow: ({ output, plan }) => following(notStarted, (progress) => TestRun.run(plan, output, progress)),
  complete: ({ hasPage, remarks, whole }) => TestRun.complete(whole, remarks, hasPage),
  count: ({ plan, seeds }) => withPrograms({})(countSeeds(plan, seeds, shareSeed)),
  future: ({ failure, future, plan }) => withPrograms({})(tryFuture(plan, failure, future)),
  silence: ({ isolated, plan }) => withPrograms({ isolated })(silenceOf(plan)),
  explore: ({ bounds, plan }) => following(0, (progress) => withPrograms({})(explorePlan(plan, bounds, progress))),
  page: ({ folder, name }) =>
    Effect.flatMap(StoredRun.open(folder), (run) => RunPage.make(run, name)).pipe(Effect.mapError(CannotRun.because)),
  hasLeaked: () => Effect.sync(Garbage.hasLeaked)
})

/** Streams the progress of an effect, followed by its result. */
const following = <P, A, E, R>(
  initial: P,
  run: (progress: SubscriptionRef.SubscriptionRef<P>) => Effect.Effect<A, E, R>
): Stream.Stream<A | P, E, R> =>
  SubscriptionRef.make(initial).pipe(
    Effect.map((progress) =>
      Stream.merge(SubscriptionRef.changes(progress), Stream.fromEffect(run(progress)), { haltStrategy: "right" })
    ),
    Stream.unwrap
  )

Guest.watched.counts = ownCounts()

/** Answers {@link TestRpcs}. Fails with `CannotRun` in a process that is not a worker thread. */
export const runThread = Effect.fn("runThread")(
  function* () {
    const protocol = yield* RpcServer.makeProtocolWorkerRunner
    // A defect ends one run, not the thread.
    return yield* RpcServer.make(TestRpcs, { disableFatalDefects: true }).pipe(
      Effect.provideService(RpcServer.Protocol, protocol)
    )
  },
  Effect.scoped,
  Effect.provide([handlers, NodeWorkerRunner.layer]),
  Effect.provideService(OnShrinking, shareShrinking),
  Effect.catchTag("WorkerError", () => cannotRun("thread is an internal command, used by test --seeds"))
)
