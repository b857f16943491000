import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { key, strategies } from "../../support/challenges/5-log/owners.ts"

describe.each(strategies)("the owner of a log: $name", ({ forward, layer }) => {
  it.effect("appends a forwarded send once if its copies arrive together, later, or after a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { latency: "5 millis" })
      const together = ["a", "a", "b"].map((msg) => cluster.node("n0").request("n1", "n0", forward(msg)))
      const replies = yield* withTime(Effect.all(together, { concurrency: "unbounded" }))
      const later = yield* cluster.askAs("n1", "n0", forward("a"))
      yield* TestClock.adjust("1 minute")
      yield* cluster.restart("n0")
      const restarted = yield* cluster.askAs("n1", "n0", forward("b"))
      assert.deepStrictEqual(
        [...replies, later, restarted].map(({ offset }) => offset),
        [0, 0, 1, 0, 1]
      )
      const { msgs } = yield* cluster.call("n0", Kafka.poll, { offsets: { [key]: 0 } })
      assert.deepStrictEqual(msgs, {
        [key]: [
          [0, "a"],
          [1, "b"]
        ]
      })
    })
  )
})
