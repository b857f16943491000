/** Lets commands that use threads run in this process, where a run takes milliseconds to start. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import * as TestRun from "../../cli/testing/TestRun.ts"
import * as ThreadPool from "../../cli/threads/ThreadPool.ts"

const unsupported = () => Effect.die("only single runs are made without threads")

/** `directory` replaces the folder `store`, which is relative to the working directory. */
export const withoutThreads = (directory: string) =>
  Effect.provideService(ThreadPool.Factory, () =>
    Effect.succeed<ThreadPool.ThreadPool>({
      size: 1,
      run: (plan, output, progress) =>
        TestRun.run(plan, output.directory === "store" ? { ...output, directory } : output, progress).pipe(
          Effect.provide(NodeServices.layer)
        ),
      count: unsupported,
      explore: unsupported,
      future: unsupported,
      page: unsupported
    })
  )
