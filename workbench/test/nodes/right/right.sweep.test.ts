import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { Worker } from "node:worker_threads"
import { sweep } from "../../support/sweep.ts"
import { type Design, designs } from "./designs.ts"

/** Runs all tests of some designs in a new thread. */
const problemsOf = (some: ReadonlyArray<Design>): Effect.Effect<unknown> =>
  Effect.callback((resume) => {
    const thread = new Worker(new URL("thread.ts", import.meta.url), { workerData: { designs: some, seeds: sweep(1) } })
    thread.on("message", (problems) => resume(Effect.succeed(problems)))
    thread.on("error", (error) => resume(Effect.die(error)))
    return Effect.promise(() => thread.terminate())
  })

/**
 * Node keeps the modules of each program that a thread has started until the thread ends. But loading and optimising the
 * workbench takes as long as the tests of one design, so several designs share a thread.
 */
const designsPerThread = 8

describe("a correct node is judged valid by every search and under every fault that it tolerates", () => {
  const groups = Array.chunksOf(designs, designsPerThread).map((some) => ({
    some,
    name: Array.dedupe(some.map(({ program }) => program[1])).join("; ")
  }))
  it.live.each(groups)("$name", ({ some }) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* problemsOf(some), [])
    })
  )
})
