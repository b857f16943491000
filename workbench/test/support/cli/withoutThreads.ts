/** Lets commands that use threads run in this process, where a run takes milliseconds to start. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, type SubscriptionRef } from "effect"
import * as TestRun from "../../../cli/testing/TestRun.ts"
import { withPrograms } from "../../../cli/testing/withPrograms.ts"
import { explorePlan } from "../../../search/explorePlan.ts"
import { silenceOf } from "../../../search/silenceOf.ts"
import { countSeeds } from "../../../search/Tally.ts"
import * as ThreadPool from "../../../cli/threads/ThreadPool.ts"
import type { Progress } from "../../../run/TestProgram.ts"

const unsupported = () => Effect.die("this call is not made without threads")

/**
 * `directory` replaces the folder `store`, which is relative to the working directory. `watched` receives the progress
 * that a command does not show.
 */
export const withoutThreads = (directory: string, watched?: SubscriptionRef.SubscriptionRef<Progress>) =>
  Effect.provideService(ThreadPool.Factory, () =>
    Effect.succeed<ThreadPool.ThreadPool>({
      size: 1,
      run: (plan, output, progress = watched) =>
        TestRun.run(plan, output.directory === "store" ? { ...output, directory } : output, progress).pipe(
          Effect.provide(NodeServices.layer)
        ),
      count: (plan, seeds) => withPrograms({})(countSeeds(plan, seeds)).pipe(Effect.provide(NodeServices.layer)),
      explore: (plan, bounds, progress) =>
        withPrograms({})(explorePlan(plan, bounds, progress)).pipe(Effect.provide(NodeServices.layer)),
      future: unsupported,
      silence: (plan) => Effect.provide(silenceOf(plan), NodeServices.layer),
      page: unsupported
    })
  )
