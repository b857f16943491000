import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import * as StoredLog from "../../../src/challenges/5-log/StoredLog.ts"
import { LinKv } from "../../../src/services/Kv.ts"
import * as TestNode from "../../services/TestNode.ts"

/** A store whose client has a bug. */
const broken = { collection: () => ({ readOption: () => Effect.die("a bug") }) } as unknown as LinKv["Service"]

describe("StoredLog", () => {
  it.effect("fails waiting commits if their batch dies", () =>
    Effect.gen(function* () {
      const { context } = yield* TestNode.services()
      const log = yield* StoredLog.make("a").pipe(Effect.provideService(LinKv, broken), Effect.provide(context))
      const commit = yield* Effect.forkChild(log.commit({ a: 1 }), { startImmediately: true })
      yield* TestClock.adjust("1 second")
      const exit = commit.pollUnsafe()
      assert.isTrue(exit !== undefined && Exit.hasDies(exit))
    })
  )
})
