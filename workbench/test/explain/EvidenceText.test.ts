import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import { explain } from "../support/explain/mistakes.ts"

it.effect("the first line above the steps of a log's anomaly counts the other cases", () =>
  Effect.gen(function* () {
    const { all } = yield* explain("appends-alone", "kafka", {})
    const evidence = all.find(({ name }) => name === "inconsistent-offsets")!
    const cases = Number(/the shortest of (\d+) cases/.exec(evidence.message)![1])
    assert.isDefined(evidence.explanation)
    assert.include(EvidenceText.lines(evidence)[0], `(and ${cases - 1} more of the kind)`)
  })
)
