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
})
