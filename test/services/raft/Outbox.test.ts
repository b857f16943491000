import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Latch } from "effect"
import * as Outbox from "../../../src/services/raft/Outbox.ts"
import { settle } from "../../support/services/settle.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

describe("an outbox", () => {
  it.effect("holds a bounded number of messages while the disk stalls, and sends them in order afterwards", () =>
    Effect.gen(function* () {
      const disk = yield* Latch.make()
      const outbox = yield* Outbox.make(disk.await)
      const sent: Array<number> = []
      const add = (number: number) => outbox.add(Effect.sync(() => sent.push(number)))
      yield* Effect.andThen(add(0), settle)
      yield* Effect.andThen(Effect.forEach(Array.range(1, defaultLimits.raftOutbox + 1), add), settle)
      assert.isEmpty(sent)
      yield* Effect.andThen(disk.open, settle)
      assert.deepStrictEqual(sent, Array.range(0, defaultLimits.raftOutbox))
    })
  )

  it.effect(
    "drops a message that must not wait while a sync is under way, and takes such messages again afterwards",
    () =>
      Effect.gen(function* () {
        const disk = yield* Latch.make()
        const outbox = yield* Outbox.make(disk.await)
        const sent: Array<string> = []
        const send = (name: string) => Effect.sync(() => sent.push(name))
        yield* Effect.andThen(outbox.add(send("vote")), settle)
        yield* outbox.addUnlessSyncing(send("early pre-vote"))
        yield* Effect.andThen(disk.open, settle)
        yield* Effect.andThen(outbox.addUnlessSyncing(send("late pre-vote")), settle)
        assert.deepStrictEqual(sent, ["vote", "late pre-vote"])
      })
  )
})
