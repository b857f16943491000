import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import {
  challenge3a,
  challenge3b,
  challenge3c,
  challenge3d,
  challenge3e
} from "../../../src/challenges/3-broadcast/challenge.ts"
import { findStrategy } from "../../../src/challenges/Challenge.ts"
import { canonicalText } from "../../../src/protocol/Json.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { read, startInLine } from "../../support/challenges/3-broadcast/line.ts"

const all = {
  ...challenge3b.strategies,
  ...challenge3c.strategies,
  ...challenge3d.strategies,
  ...challenge3e.strategies
}

const { flood: _flood, "jittered-batches": _jitteredBatches, ...faultTolerant } = all

describe("every strategy for broadcast", () => {
  it.each([challenge3b, challenge3c, challenge3d, challenge3e])("can be chosen in $id", (challenge) => {
    for (const [name, strategy] of Object.entries({ ...challenge3a.strategies, ...all })) {
      assert.strictEqual(findStrategy(challenge, name), strategy, name)
    }
    assert.include(findStrategy(challenge, "hub-450")?.summary, "450 ms")
  })

  it.effect.each(Object.entries(all))(
    "delivers large numbers, and tells a long integer from the object that holds it: %s",
    ([, { layer }]) =>
      Effect.gen(function* () {
        const cluster = yield* startInLine(layer, { nodes: 3 })
        for (const text of ["1", "1e16", "9007199254740993", '{"rawJSON":"9007199254740993"}', "1"]) {
          yield* cluster.ask("n0", `{"type":"broadcast","message":${text}}`)
        }
        yield* TestClock.adjust("3 seconds")
        assert.sameMembers((yield* read(cluster, "n2")).map(canonicalText), [
          "1",
          "10000000000000000",
          "9007199254740993",
          '{"rawJSON":"9007199254740993"}'
        ])
      })
  )

  it.effect.each(Object.entries(faultTolerant))("repairs the losses of a partition: %s", ([, { layer }]) =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer, { nodes: 3, latency: "10 millis" })
      yield* cluster.isolate("n0")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* cluster.call("n2", Broadcast.broadcast, { message: 2 })
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* read(cluster, "n0"), [1])
      yield* cluster.heal
      yield* TestClock.adjust("15 seconds")
      for (const id of cluster.nodeIds) {
        assert.sameMembers(yield* read(cluster, id), [1, 2])
      }
    })
  )
})
