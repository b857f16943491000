import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge3b } from "../../../src/challenges/3-broadcast/challenge.ts"
import { bugs } from "../../testbed/wrong/mishandlesLateNumbers.ts"
import { layer as racyBroadcast } from "../../testbed/wrong/writesWithoutCas.ts"
import { explore, lost, values } from "../support/search/runs.ts"

const { flood, replicated } = challenge3b.strategies

describe("exploring a small run", () => {
  it.effect.each(bugs)("finds the order in which a node $bug, and reproduces it", ({ layer }) =>
    Effect.gen(function* () {
      const options = values(2, 4)
      const { found } = yield* explore(layer, options, { waits: 3 })
      assert.include(
        found!.anomalies.map(({ name }) => name),
        "lost"
      )
      assert.deepStrictEqual(yield* lost(layer, { ...options, schedule: found!.schedule }), found!.anomalies)
    })
  )

  it.effect("finds the message that flooding must not lose, and no failure without losses", () =>
    Effect.gen(function* () {
      const options = values(3, 2)
      assert.deepInclude(yield* explore(flood!.layer, options), { isComplete: true })
      const { found } = yield* explore(flood!.layer, options, { drops: 1 })
      assert.match(found!.schedule.at(-1)!, /^lose n0 n\d \d$/)
    })
  )

  it.effect("reports whether more orders exist in which an operation overtakes earlier messages", () =>
    Effect.gen(function* () {
      const options = values(2, 2)
      assert.deepInclude(yield* explore(flood!.layer, options), { executions: 1, isComplete: true, isBounded: true })
      const { executions, isBounded } = yield* explore(flood!.layer, options, { waits: 4 })
      assert.isAbove(executions, 1)
      assert.isFalse(isBounded)
    })
  )

  it.effect("finds a write between another client's read and write, once operations may overlap", () =>
    Effect.gen(function* () {
      const operations = [0, 1].map((client) => ({ time: client * 1e6, client, f: "broadcast", value: client }))
      const both = { ...values(2, 2), operations }
      assert.deepInclude(yield* explore(racyBroadcast, both), { isComplete: true, isBounded: true })
      const { found } = yield* explore(racyBroadcast, both, { waits: 1 })
      assert.include(
        found!.anomalies.map(({ name }) => name),
        "lost"
      )
    })
  )

  it.effect("finds the crash that flooding does not survive, and reproduces it", () =>
    Effect.gen(function* () {
      const options = values(2, 1)
      const { found } = yield* explore(flood!.layer, options, { crashes: 1 })
      assert.match(found!.schedule.at(-1)!, /^crash n\d$/)
      assert.deepStrictEqual(yield* lost(flood!.layer, { ...options, schedule: found!.schedule }), found!.anomalies)
    })
  )

  it.effect("tries all orders of replication with two nodes and two values, and loses no value", () =>
    Effect.gen(function* () {
      const { executions, isComplete } = yield* explore(replicated!.layer, values(2, 2), { waits: 1 })
      assert.isTrue(isComplete)
      assert.isAbove(executions, 10)
    })
  )
})
