import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Deferred, Effect, FileSystem } from "effect"
import { official } from "../../../../src/challenges/Official.ts"
import * as TestRun from "../../../cli/testing/TestRun.ts"
import * as ThreadPool from "../../../cli/threads/ThreadPool.ts"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { invoke } from "../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../support/cli/Printed.ts"
import { run, start } from "../../support/cli/Process.ts"
import { programNamed } from "../../support/nodes/programs.ts"

const ids = Object.keys(official).toSorted()

const short = ["--time-limit", "1", "--rate", "20", "--recovery", "4"]

const resultsOf = ({ stdout }: { readonly stdout: string }) =>
  parsed(stdout).map(({ challenge, results }) => ({ challenge, results }))

describeProgram("glomers test all", (it) => {
  it.effect("gives on threads the results that it gives one after another, when it prints logs", () =>
    Effect.gen(function* () {
      const args = ["test", "all", ...short, "--json", "--out", yield* temporaryDirectory]
      const onThreads = resultsOf(yield* run(args))
      assert.lengthOf(onThreads, ids.length)
      assert.deepStrictEqual(onThreads, resultsOf(yield* invoke([...args, "--log-stderr"])))
    })
  )

  it.effect("keeps the order of the lines and of the links if the first challenge ends last", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const lastEnded = yield* Deferred.make<void>()
      const run: ThreadPool.ThreadPool["run"] = Effect.fnUntraced(function* (plan, output) {
        yield* plan.challenge === ids[0] ? Deferred.await(lastEnded) : Effect.void
        const report = yield* TestRun.run(plan, output)
        yield* plan.challenge === ids.at(-1) ? Deferred.succeed(lastEnded, undefined) : Effect.void
        return report
      }, Effect.provide(NodeServices.layer))
      const { stdout } = yield* invoke(["test", "all", ...short, "--json", "--out", out]).pipe(
        Effect.provideService(ThreadPool.Factory, () => Effect.succeed({ size: 2, run } as ThreadPool.ThreadPool))
      )
      const latest = yield* (yield* FileSystem.FileSystem).readFileString(`${out}/latest/results.json`)
      assert.deepStrictEqual(
        parsed(stdout).map(({ challenge }) => challenge),
        ids
      )
      assert.strictEqual(JSON.parse(latest).challenge, ids.at(-1))
    })
  )

  it.effect("keeps a run on a thread if Ctrl+C interrupts its shrinking", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const bin = programNamed("waits-before-counting")
      const child = yield* start([
        "test",
        "2",
        "--bin",
        bin,
        "--simulated",
        "--strict",
        "--time-limit",
        "1",
        "--out",
        out
      ])
      yield* child.errorOutput(/(Ctrl\+C ends the search and keeps the run)/)
      yield* child.signal("SIGINT")
      yield* child.ending
      const results = yield* (yield* FileSystem.FileSystem).readFileString(`${out}/latest/results.json`)
      assert.deepInclude(JSON.parse(results), { challenge: "2", valid: false })
    })
  )
})
