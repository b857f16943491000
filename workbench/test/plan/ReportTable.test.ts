import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { execute, reportOf } from "../../plan/execute.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import { planOf } from "../../plan/ScenarioPlan.ts"
import * as Tally from "../../search/Tally.ts"

describe("the latencies of a run", () => {
  it.effect.each([
    { interventions: "1 cut n0 n1", isValid: false },
    { interventions: "1 cut n0 n1, 1.000001 heal n0 n1", isValid: true }
  ])("are in its row and in a sweep only if no value is lost: $interventions", ({ interventions, isValid }) =>
    Effect.gen(function* () {
      // Flooding spreads the first values to all nodes, and loses those after the cut.
      const flags = { strategy: "flood", "node-count": "2", "time-limit": "2", interventions }
      const plan = yield* planOf({ challenge: "3b", flags })
      const report = reportOf(plan, yield* execute(plan))
      const cells = ["median ms", "max ms"].map((name) => ReportTable.row(report)[ReportTable.header.indexOf(name)])
      const counted = Object.keys(Tally.of(report).figures).some((name) => name.includes("until all nodes show"))
      assert.deepStrictEqual([report.valid, ...cells.map((cell) => cell !== "-"), counted], Array(4).fill(isValid))
    })
  )
})
