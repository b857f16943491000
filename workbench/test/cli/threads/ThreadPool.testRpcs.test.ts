import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { CannotRun } from "../../../plan/CannotRun.ts"
import { RunFailed, type TestReport } from "../../../plan/TestReport.ts"
import { Run } from "../../../cli/threads/ThreadPool.ts"
import { parse } from "../../../data/ExactNumber.ts"

const codec = Schema.toCodecJson(Rpc.exitSchema(Run))

/** The result of a run, as the waiting thread receives it. */
const sent = (exit: Rpc.Exit<typeof Run>) =>
  Schema.encodeEffect(codec)(exit).pipe(
    Effect.map((encoded) => structuredClone(encoded)),
    Effect.flatMap(Schema.decodeUnknownEffect(codec))
  )

describe("the answer of a worker thread", () => {
  it.effect("preserves every number of a report exactly", () =>
    Effect.gen(function* () {
      const ids = parse("[7155483058429902849, 3.0]") as [unknown, unknown]
      const results: TestReport["results"] = {
        workload: {
          validity: true,
          attemptedCount: 2,
          acknowledgedCount: 2,
          duplicatedCount: 0,
          duplicated: {},
          range: ids
        },
        validity: true
      }
      const report: TestReport = {
        challenge: "2",
        workload: "unique-ids",
        strategy: "snowflake",
        seed: 1,
        valid: true,
        wallMillis: 5,
        results,
        limits: [],
        strict: false,
        warnings: [],
        anomalies: [],
        version: "0.0.0",
        commit: "0123456789abcdef0123456789abcdef01234567"
      }
      const received = yield* yield* sent(Exit.succeed(report))
      assert.strictEqual(JSON.stringify(received), JSON.stringify(report))
    })
  )

  it.effect("distinguishes a test that cannot run from a run that failed", () =>
    Effect.gen(function* () {
      const refused = yield* sent(Exit.fail(new CannotRun({ text: "no\n  milk" })))
      assert.deepStrictEqual(Exit.getCause(refused), Exit.getCause(Exit.fail(new CannotRun({ text: "no\n  milk" }))))

      const failed = new RunFailed({
        challenge: "1",
        workload: "echo",
        strategy: null,
        seed: 7,
        node: "n0",
        problem: "exited with code 3",
        log: ["out of milk"]
      })
      const received = yield* sent(Exit.fail(failed))
      assert.deepStrictEqual(Exit.getCause(received), Exit.getCause(Exit.fail(failed)))
      assert.strictEqual(
        failed.description,
        "challenge 1, seed 7: n0 exited with code 3\nIts last lines on stderr:\n  out of milk"
      )

      const died = yield* sent(Exit.die(new Error("boom")))
      assert.isTrue(Exit.isFailure(died) && Cause.hasDies(died.cause))
    })
  )
})
