import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import * as KeyFigures from "../../../pages/data/KeyFigures.ts"
import { execute } from "../../../plan/execute.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"

describe("the figures of a run", () => {
  it.effect("do not count the crashes of log clients as requests, and neither do its charts", () =>
    Effect.gen(function* () {
      const scenario = { challenge: "5a", flags: { "time-limit": "1" } }
      const { history } = yield* execute(yield* planOf(scenario))
      assert.isTrue(history.some(({ f }) => f === "crash"))
      const { data } = yield* NodeRun.run(scenario)
      assert.deepStrictEqual(new Set(data.operations.outcome), new Set(["ok"]))
      assert.deepStrictEqual(KeyFigures.make(data), [
        { value: "All", of: String(data.operations.f.length), meaning: "requests were answered" }
      ])
    })
  )

  it.effect("count the lost values that no final read has", () =>
    Effect.gen(function* () {
      const flags = { "time-limit": "4", interventions: "2 crash n0, 2.1 restart n0" }
      const { data } = yield* NodeRun.run({ challenge: "3a", flags })
      const lost = data.summary.anomalies.find(({ name }) => name === "lost")!.count
      const all = data.finalReads[0]!.values.length + lost
      assert.deepStrictEqual(KeyFigures.make(data)[0], {
        value: String(lost),
        of: `of ${all}`,
        meaning: "values are missing on at least one node"
      })
      assert.lengthOf(KeyFigures.spread(data).nodes[0]!.lacks, lost)
    })
  )

  it.effect("do not say that every node has all values if a node has no final read", () =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run({ challenge: "3b", flags: { "time-limit": "2" } })
      const meanings = (from: number) =>
        KeyFigures.make({ ...data, finalReads: data.finalReads.slice(from) }).map(({ meaning }) => meaning)
      assert.include(meanings(0), "values, and every node has them all")
      assert.notInclude(meanings(1), "values, and every node has them all")
    })
  )
})
