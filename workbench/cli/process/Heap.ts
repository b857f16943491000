/**
 * The limit of the JavaScript heap.
 *
 * If the heap of a worker thread runs out, its parent receives an error. If the heap of the main thread runs out, V8
 * aborts the process, unless a debugger is attached: V8 then raises the limit and pauses. So the main thread attaches
 * a debugger to itself, which opens no port, and reports that pause.
 */
import { Effect, Schedule } from "effect"
import { writeSync } from "node:fs"
import type * as Inspector from "node:inspector"
import { createRequire } from "node:module"
import { getHeapStatistics } from "node:v8"
import { type CannotRun, cannotRun, exitCode } from "../../plan/CannotRun.ts"

export const ranOut: CannotRun = cannotRun(
  "the JavaScript heap ran out: give Node a larger heap with NODE_OPTIONS=--max-old-space-size=<MiB>, " +
    "or make the run smaller with --time-limit or --rate"
)

/**
 * Runs the command of the main thread. If its heap runs out, the process prints {@link ranOut} and exits at once.
 *
 * Attaching the debugger takes a tenth of a second, so it waits until the heap has grown. Most commands end before.
 */
export const guarded = <A, E, R>(command: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.sync(hasGrown).pipe(
    Effect.repeat({ until: (grown) => grown, schedule: Schedule.spaced("100 millis") }),
    Effect.andThen(exitAtLimit),
    Effect.forkChild({ startImmediately: true }),
    Effect.andThen(command)
  )

/** The share is small, because a computation that never yields may need many times the memory of its input. */
const hasGrown = (): boolean => {
  const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics()
  return used > limit / 32
}

const exitAtLimit: Effect.Effect<void> = Effect.sync(() => {
  // Node can be built without an inspector.
  if (!process.features.inspector) {
    return
  }
  const { Session } = createRequire(import.meta.url)("node:inspector") as typeof Inspector
  const session = new Session()
  session.connect()
  session.on("Debugger.paused", ({ params }) => {
    if (params.reason === "OOM") {
      exit()
    }
  })
  session.post("Debugger.enable", { maxScriptsCacheSize: 0 })
  // V8 then ignores `debugger` statements, but still pauses at the limit.
  session.post("Debugger.setSkipAllPauses", { skip: true })
})

/** No finalizer can run, because V8 lowers the limit again when the pause ends. */
const exit = (): never => {
  try {
    // On a terminal, the message replaces the progress line.
    writeSync(process.stderr.fd, `${process.stderr.isTTY ? "\r\u001B[2K" : ""}glomers: ${ranOut.text}\n`)
  } finally {
    process.exit(exitCode)
  }
}
