import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Worker } from "node:worker_threads"
import { designs } from "./designs.ts"

/** Runs all tests of a design. Node keeps the modules of each program that a thread has started until that ends. */
const problemsOf = (index: number): Effect.Effect<unknown> =>
  Effect.callback((resume) => {
    const thread = new Worker(new URL("thread.ts", import.meta.url), { workerData: index })
    thread.on("message", (problems) => resume(Effect.succeed(problems)))
    thread.on("error", (error) => resume(Effect.die(error)))
    return Effect.promise(() => thread.terminate())
  })

describe("a correct node is judged valid by every search and under every fault that it tolerates", () => {
  const named = designs.map(({ program, workload }, index) => ({ index, name: `${workload} by ${program[1]}` }))
  it.live.each(named)("$name", ({ index }) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* problemsOf(index), [])
    })
  )
})
