import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import * as KeyFigures from "../../../pages/data/KeyFigures.ts"

describe("the figures of a run", () => {
  it.effect("do not count the crashes of log clients as requests", () =>
    Effect.gen(function* () {
      const { data } = yield* NodeRun.run({ challenge: "5a", flags: { "time-limit": "1" } })
      assert.include(data.operations.f, "crash")
      const answered = data.operations.f.filter((f) => f !== "crash").length
      assert.deepStrictEqual(KeyFigures.make(data), [
        { value: "All", of: String(answered), meaning: "requests were answered" }
      ])
    })
  )
})
