import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge3b } from "../../../../src/challenges/3-broadcast/challenge.ts"
import * as InProcessTest from "../../../run/InProcessTest.ts"
import * as ChosenOrder from "../../../search/shrink/FixedChoices.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { bugs } from "../../../testbed/wrong/mishandlesLateNumbers.ts"
import { explore, lost, values } from "../../support/search/runs.ts"

const { flood } = challenge3b.strategies

describe("an explored order of messages", () => {
  it.effect.each([
    ...bugs.map(({ bug, layer }) => ({ bug, layer, bounds: { waits: 3 }, options: values(2, 4) })),
    { bug: "floods once, with a message lost", layer: flood!.layer, bounds: { drops: 1 }, options: values(3, 2) },
    { bug: "floods once, with a crash", layer: flood!.layer, bounds: { crashes: 1 }, options: values(2, 1) }
  ])("can be reproduced with latencies if a node $bug", ({ bounds, layer, options }) =>
    Effect.gen(function* () {
      const { found } = yield* explore(layer, options, bounds)
      const scheduled = { ...options, schedule: found!.schedule }
      const record = yield* InProcessTest.run(layer, workloads.broadcast, scheduled)
      const timed = ChosenOrder.withLatencies(scheduled, record)!
      assert.notProperty(timed, "schedule")
      assert.deepStrictEqual(
        (yield* lost(layer, timed)).map(({ name }) => name),
        found!.anomalies.map(({ name }) => name)
      )
    })
  )
})
