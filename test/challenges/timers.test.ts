import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Layer } from "effect"
import * as perNode from "../../src/challenges/4-counter/perNode.ts"
import * as sharded from "../../src/challenges/5-log/sharded.ts"
import { Counter, Kafka } from "../../src/protocol/WorkloadCalls.ts"
import * as Lifecycle from "../../src/services/node/Lifecycle.ts"
import { Timers } from "../../src/services/Timers.ts"
import { withTime } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import * as TestNode from "../support/services/TestNode.ts"

/** A replacement of `Timers` that notes the name of each timer that fires, and never starts the timer `stopped`. */
const watchTimers = Effect.fnUntraced(function* (stopped?: string) {
  const standard = yield* Effect.provide(Timers, Timers.layer)
  const fired = new Set<string>()
  const settings = Layer.succeed(Timers, {
    ...standard,
    recur: (name, schedule, effect) =>
      name === stopped
        ? Effect.void
        : standard.recur(
            name,
            schedule,
            Effect.suspend(() => (fired.add(name), effect))
          )
  })
  return { fired, settings }
})

describe("a replacement of Timers", () => {
  it.effect("decides when the counter writes its additions", () =>
    Effect.gen(function* () {
      const { settings } = yield* watchTimers("collect additions")
      const cluster = yield* TestCluster.start(perNode.layer("grow-only"), { settings })
      const error = yield* Effect.flip(cluster.call("n0", Counter.add, { delta: 1 }))
      assert.strictEqual(error._tag, "Timeout")
    })
  )

  it.effect("sees the log wait for records, for commits and for a silent peer", () =>
    Effect.gen(function* () {
      const { fired, settings } = yield* watchTimers()
      const cluster = yield* TestCluster.start(sharded.layer, { settings })
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: 1 })
      yield* cluster.call("n0", Kafka.commit_offsets, { offsets: { k: 0 } })
      yield* cluster.call("n0", Kafka.list_committed_offsets, { keys: ["k"] })
      assert.includeMembers([...fired], ["collect records", "collect commits", "fall back from n1"])
    })
  )

  it.effect("sees a request expire while its node starts", () =>
    Effect.gen(function* () {
      const { fired, settings } = yield* watchTimers()
      const node = yield* TestNode.run(Layer.effectDiscard(Effect.never), {
        settings: Layer.merge(settings, Layer.succeed(Lifecycle.ShutdownGrace, Duration.zero))
      })
      yield* Effect.forkScoped(node.init, { startImmediately: true })
      assert.strictEqual((yield* withTime(node.ask({ type: "echo" }))).code, 11)
      assert.deepStrictEqual([...fired], ["refuse a waiting request"])
    })
  )
})
