import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Cause, Effect, Exit, type Scheduler } from "effect"
import * as FiberRuntime from "../../../world/time/FiberRuntime.ts"

type ShouldYield = Scheduler.Scheduler["shouldYield"]

/** Stands in for a future Effect, whose fibers ask their scheduler in another way. */
const changeEffect = (change: (shouldYield: ShouldYield) => ShouldYield) => {
  const prototype = Object.getPrototypeOf(Effect.runFork(Effect.yieldNow))
  const { runLoop } = prototype
  vi.spyOn(prototype, "runLoop").mockImplementation(function (this: any, effect) {
    const { scheduler } = this.cache
    if (Object.hasOwn(scheduler, "shouldYield") && !("isChanged" in scheduler)) {
      Object.assign(scheduler, { isChanged: true, shouldYield: change(scheduler.shouldYield) })
    }
    return runLoop.call(this, effect)
  })
}

const problem = () => {
  const exit = Effect.runSyncExit(FiberRuntime.observe)
  return Exit.isFailure(exit) ? String(Cause.squash(exit.cause)) : "none"
}

afterEach(() => void vi.restoreAllMocks())

describe("observing Effect's fibers", () => {
  it("finds no problem in the installed Effect", () => {
    assert.strictEqual(problem(), "none")
  })

  it("fails with a way out if fibers ignore their scheduler", () => {
    changeEffect((shouldYield) => (fiber) => shouldYield(fiber) && false)
    assert.match(problem(), /with this version of Effect: a fiber does not yield exactly once.*GLOMERS_FIBERS=fifo/)
  })

  it("fails if fibers count their operations from 0", () => {
    changeEffect((shouldYield) => (fiber) => shouldYield({ ...fiber, currentOpCount: fiber.currentOpCount - 1 }))
    assert.include(problem(), "does not count the operations of each turn from 1")
  })

  it("fails if the stack does not show how a fiber was started", () => {
    vi.spyOn(Error, "captureStackTrace").mockImplementation(() => {})
    assert.include(problem(), "does not show how it was started")
  })
})
