/** A fault that only the oldest supported Effect has. `tools/testFibersOnOldest.sh` runs this file with that version. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { stuckWorkflow } from "../../../../examples/effect.ts"
import { firstFailure, onlySmallest } from "../../support/exports/vitest/runnerFailures.ts"

describe("it.runners", () => {
  it.live("finds the workflow that Effect 4.1.4 never ends after a partition", () =>
    Effect.map(firstFailure(stuckWorkflow.layer, stuckWorkflow.program), (message) =>
      assert.match(message, /^has not ended after 10m[^]*^Smallest case: [\d.]+ (cut|drop) /m)
    ).pipe(onlySmallest)
  )
})
