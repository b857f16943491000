import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as linKv from "../../../src/challenges/lin-kv/raft.ts"
import { Node } from "../../../src/services/Node.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** A cluster in which the requests of the follower n2 to the leader are lost while `link.isDown`. */
const start = Effect.gen(function* () {
  const link = { isDown: false, lostAt: [] as Array<number> }
  const network = Effect.map(Node, (node) =>
    Node.of({
      ...node,
      send: (oneWay, to, payload) =>
        link.isDown && node.id === "n2" && /Propose|Inquire|ReadIndex/.test(oneWay.type)
          ? Effect.map(Clock.currentTimeMillis, (now) => void link.lostAt.push(now))
          : node.send(oneWay, to, payload)
    })
  )
  const layer = Layer.provide(linKv.layer({ hasLeases: false }), Layer.effect(Node, network))
  const cluster = yield* TestCluster.start(layer, { nodes: 3 })
  const { ask } = cluster.node("n2")
  yield* withTime(ask({ type: "write", key: 0, value: 0 }))
  yield* TestClock.adjust("1 second")
  return { ask, link }
})

const gapsOf = (times: ReadonlyArray<number>) => times.slice(1).map((time, index) => time - times[index]!)

describe("a follower whose requests do not reach the leader", () => {
  it.effect.each([
    { type: "write", key: 0, value: 1 },
    { type: "read", key: 0 }
  ])("asks every 100 ms for a second, and then less often: $type", (request) =>
    Effect.gen(function* () {
      const { ask, link } = yield* start
      link.isDown = true
      yield* Effect.forkScoped(ask(request))
      yield* TestClock.adjust("2100 millis")
      assert.deepStrictEqual(gapsOf(link.lostAt), [...Array.from({ length: 10 }, () => 100), 200, 400, 400])
    })
  )

  it.effect("asks every 100 ms again once the leader has answered, although requests have waited all the time", () =>
    Effect.gen(function* () {
      const { ask, link } = yield* start
      link.isDown = true
      yield* Effect.forkScoped(ask({ type: "write", key: 0, value: 1 }))
      yield* TestClock.adjust("2100 millis")
      link.isDown = false
      yield* withTime(ask({ type: "read", key: 0 }))
      link.isDown = true
      link.lostAt.length = 0
      yield* TestClock.adjust("650 millis")
      assert.deepStrictEqual(gapsOf(link.lostAt), [100, 100, 100])
    })
  )
})
