import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Stream, SubscriptionRef } from "effect"
import * as ThreadPool from "../../../../cli/threads/ThreadPool.ts"
import type { Explanation } from "../../../../explain/Explanation.ts"
import { notStarted, type Progress } from "../../../../run/TestProgram.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const bin = programNamed("misleading")

const test = Effect.fnUntraced(function* (
  flags: string,
  node: string,
  progress?: SubscriptionRef.SubscriptionRef<Progress>
) {
  const out = yield* temporaryDirectory
  return {
    out,
    ...(yield* invoke(["test", ...flags.split(" "), "--bin", bin, "--out", out, "--", node]).pipe(
      withoutThreads(out, progress)
    ))
  }
})

/** Interrupts a run when its progress has reported a flood three times, however long this machine needs for that. */
const untilFlooded = Effect.updateService(
  ThreadPool.Factory,
  (make) => (size) =>
    Effect.map(make(size), (pool) => ({
      ...pool,
      run: (plan, output, progress) =>
        SubscriptionRef.changes(progress!).pipe(
          Stream.filter(({ flood }) => flood !== undefined),
          Stream.take(3),
          Stream.runDrain,
          Effect.andThen(Effect.interrupt),
          Effect.raceFirst(pool.run(plan, output, progress))
        )
    }))
)

layer(NodeServices.layer, { excludeTestServices: true })("glomers test", (it) => {
  it.effect("finds a missing refresh with --strict --seeds, unless --kv chooses the store", () =>
    Effect.gen(function* () {
      const flags = "4 --simulated --strict --time-limit 1 --seeds 2..2"
      const { code, stdout } = yield* test(flags, "no-refresh")
      assert.strictEqual(code, 1)
      assert.match(
        stdout,
        /seq-kv answered n\d .* That store may return old values\. .* Maelstrom's own store is usually fresher/
      )
      assert.match(stdout, /again: .* --kv stale/)
      assert.strictEqual((yield* test(`${flags} --kv maelstrom`, "no-refresh")).code, 0)
    })
  )

  it.effect("prints the verdict of a run with many messages before it looks for the steps", () =>
    Effect.gen(function* () {
      const [out, progress] = [yield* temporaryDirectory, yield* SubscriptionRef.make(notStarted)]
      const flags = "test append --simulated --seed 1 --time-limit 3 --no-shrink --out".split(" ")
      const node = ["--bin", programNamed("mistakes"), "--", "files-keys-by-node"]
      const { stderr } = yield* invoke([...flags, out, ...node]).pipe(withoutThreads(out))
      assert.match(stderr, /^challenge append, seed 1 is invalid: .*incompatible-order/m)
      yield* invoke([...flags, out, "--json", ...node]).pipe(withoutThreads(out, progress))
      assert.isString((yield* SubscriptionRef.get(progress)).explaining)
    })
  )

  it.effect("names a flood once while one of several seeds is still running", () =>
    Effect.gen(function* () {
      const flags = "test 3b --node-count 2 --time-limit 1 --recovery 300 --seeds 1..1 --out".split(" ")
      const out = yield* temporaryDirectory
      const { stdout } = yield* invoke([...flags, out, "--bin", bin, "--", "floods"]).pipe(
        untilFlooded,
        withoutThreads(out)
      )
      assert.lengthOf(stdout.match(/^challenge 3b, seed 1: .* the same broadcast keeps repeating$/gm) ?? [], 1)
    })
  )

  it.effect("shows the panic of a node first, then its last messages, and stores the run", () =>
    Effect.gen(function* () {
      const { code, out, stderr } = yield* test("1 --simulated", "panics")
      assert.strictEqual(code, 2)
      assert.match(stderr, /exited with code 101.*\nIt logged: .* panicked at main.rs:4:9: the key is missing\n/)
      assert.match(stderr, / 3 .* c1 → n0 +echo .*still open when the test stops/)
      const log = yield* (yield* FileSystem.FileSystem).readFileString(`${out}/latest/node-logs/n0.log`)
      assert.lengthOf(log.match(/tokio/g)!, 30)
      const checked = yield* invoke(["check", `${out}/latest`])
      assert.strictEqual(checked.code, 2)
      assert.include(checked.stderr, "node-failed: n0 exited with code 101")
    })
  )

  it.effect("asks about threads if a line is torn, and breaks no pipe", () =>
    Effect.gen(function* () {
      const { stderr } = yield* test("1", "tears")
      assert.include(stderr, "do two threads write at once?")
      assert.notInclude(stderr, "EPIPE")
    })
  )

  it.effect("shrinks a race among thousands of operations of a log to a few, without a long run in between", () =>
    Effect.gen(function* () {
      const progress = yield* SubscriptionRef.make(notStarted)
      const sizes = new Set<number>()
      yield* SubscriptionRef.changes(progress).pipe(
        Stream.runForEach(({ smallest }) => Effect.sync(() => smallest && sizes.add(smallest.operations))),
        Effect.forkChild
      )
      const { stdout } = yield* test("5c --simulated --time-limit 3 --json", "timestamps", progress)
      const { anomalies, smallest } = JSON.parse(stdout)
      assert.isAbove(anomalies[0].operations.at(-1).index, 2000)
      assert.isAtMost(smallest.operations, 8)
      assert.include([...sizes], smallest.operations)
      // The progress begins with the whole run. Replaying long parts of it would use up the search's time on a slower machine.
      const [whole, ...smaller] = sizes
      assert.isAbove(whole!, 2000)
      assert.isAtMost(smaller.filter((size) => size > 50).length, 1)
    })
  )

  for (const flags of ["5a --simulated", "5a --simulated --strict"]) {
    it.effect(`shows the final poll that lacks a record, in ${flags}`, () =>
      Effect.gen(function* () {
        const { stdout } = yield* test(`${flags} --rate 10 --time-limit 1 --seed 1 --json`, "hides-last")
        const { explanation, name } = JSON.parse(stdout).anomalies[0]
        assert.strictEqual(name, "unseen")
        assert.deepStrictEqual(
          (explanation as Explanation).steps.filter(({ isWrong }) => isWrong).map(({ answer }) => answer?.type),
          ["poll_ok"]
        )
      })
    )

    it.effect(`warns of a log that repeats a refused request for ever, in ${flags}`, () =>
      Effect.gen(function* () {
        const { stdout } = yield* test(`${flags} --rate 10 --time-limit 1 --latency 50 --seed 1`, "stuck-cas")
        assert.match(stdout, /n0 repeated a refused request \d+ times without a pause/)
      })
    )
  }

  it.effect("does not count the crashes of a log's clients against its availability", () =>
    Effect.gen(function* () {
      const { stdout } = yield* test("5a --simulated --time-limit 0.1 --seeds 1..1", "timestamps")
      assert.include(stdout, "available 1,")
    })
  )
})
