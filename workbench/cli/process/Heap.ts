/**
 * The limit of the JavaScript heap.
 *
 * If the heap of the main thread runs out, V8 aborts the process. On a worker thread, it is an error that can be
 * reported. A thread takes a third of a second to start, so only work that may come near the limit moves to one.
 */
import { Duration } from "effect"
import { getHeapStatistics } from "node:v8"
import { isMainThread } from "node:worker_threads"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"

/** Whether work of about this many bytes may exhaust the main thread's heap, even if it needs four times that. */
export const mayRunOut = (bytes: number): boolean => isMainThread && 4 * (programBytes + bytes) > limitBytes()

/** How much long-lived data fits into the heap of a thread. */
export const limitBytes = (): number => getHeapStatistics().heap_size_limit - youngBytes

/** The heap that the code of glomers takes. */
const programBytes = 16 * 2 ** 20

/** The limit includes the young generation, which holds nothing that lives long. It has at most this size. */
const youngBytes = 192 * 2 ** 20

/** Whether a run may exhaust the heap, by its operations and by the gossip between all pairs of its nodes. */
export const mayRunOutIn = ({ options: { nodeCount, rate, timeLimit } }: TestPlan): boolean =>
  mayRunOut(Duration.toSeconds(timeLimit) * (rate * (3000 + 500 * nodeCount) + 1000 * nodeCount ** 2))

export const remedy =
  "the JavaScript heap ran out: give Node a larger heap with NODE_OPTIONS=--max-old-space-size=<MiB>"

export const ranOut: CannotRun = cannotRun(remedy)

/** Unlike a stored run, a run that is being made can be made smaller. */
export const ranOutInRun: CannotRun = cannotRun(`${remedy}, or test with a lower --time-limit or --rate`)
