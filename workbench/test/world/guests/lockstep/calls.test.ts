import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { fixture, hasLockStep, makeFolder, test } from "../../../support/world/guests/lockstep/probes.ts"

const program = join(makeFolder().folder, "calls")

/** The program ends if one of its assertions fails. */
const passes = (...args: ReadonlyArray<string>) =>
  Effect.map(test({ program, args }, { nodeCount: 1, timeLimit: "1 second" }), ({ result }) =>
    assert.isTrue(result.valid)
  )

describe.skipIf(!hasLockStep)("in lock step", () => {
  beforeAll(() => void execFileSync("cc", ["-w", "-pthread", "-o", program, fixture("calls.c")]))

  it.effect.each([
    { mode: "order", rule: "a lock wakes the thread that has waited longest" },
    { mode: "yields", rule: "a few thousand yields take little time" },
    { mode: "polls", rule: "a loop around sleep(0) needs few rounds to let time pass" },
    { mode: "available", rule: "a loop that asks for available input receives it" },
    { mode: "cancel", rule: "a waiting thread can be cancelled, and cleans up with its mutex" },
    { mode: "negative", rule: "a negative timeout is an error" },
    { mode: "select", rule: "select stores the time that is left" },
    { mode: "restart", rule: "a read continues after a handler with SA_RESTART" },
    { mode: "interrupt", rule: "a read fails after any other handler" },
    { mode: "once", rule: "threads can meet in pthread_once" },
    { mode: "barrier", rule: "threads can meet at a barrier" },
    { mode: "flockfile", rule: "a thread can wait while it holds the lock of a stream" },
    { mode: "line-buffered", rule: "a line-buffered stream can be read while another thread prints inside flockfile" },
    { mode: "stdin", rule: "stdin can be opened again" },
    { mode: "thrd_sleep", rule: "thrd_sleep takes simulated time" },
    { mode: "clock_gettime", rule: "a clock that is read through syscall has the simulated time" }
  ])("$rule", ({ mode }) => passes("contract", mode))

  it.effect.each(["write", "writev", "fprintf", "sem_post", "pthread_cond_signal", "pthread_cond_broadcast"])(
    "a thread can be interrupted after %s",
    (call) => passes("race", call)
  )

  it.effect.each(["timerfd_settime", "timer_settime", "setitimer"])("%s is refused through syscall too", (call) =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(passes("contract", call))
      assert.include(message, `n0 called ${call}, whose timer would run in real time`)
    })
  )

  it.effect("a call that is not simulated is named, even if its thread keeps logging", () =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(passes("contract", "logs"))
      assert.include(message, "n0 is blocked in a call that is not simulated (the system call nanosleep)")
    })
  )
})
