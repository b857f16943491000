/** Opens a stored run for a command that loads its history. */
import { Effect } from "effect"
import { CannotRun } from "../../plan/CannotRun.ts"
import * as StoredRun from "../../stored-runs/StoredRun.ts"
import * as Heap from "../process/Heap.ts"

/** If the run may exhaust the heap, the command begins again on a thread, where that is an error and not an abort. */
export const openRun = Effect.fn("openRun")(function* (path: string, options: { readonly cleansUp?: boolean } = {}) {
  const run = yield* StoredRun.open(path)
  if (Heap.mayRunOut(yield* StoredRun.sizeInMemory(run))) {
    const { continueOnThread } = yield* Effect.promise(() => import("../threads/ThreadPool.ts"))
    return yield* Effect.mapError(continueOnThread(options), CannotRun.because)
  }
  return run
})
