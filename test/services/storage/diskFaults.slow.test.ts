import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { explore, reactions } from "../../support/services/storage/faultyLives.ts"

describe("a log", () => {
  it.effect.each(reactions)(
    "keeps its acknowledged records through any two faults of the disk, if its node then %s",
    (reaction) =>
      Effect.map(explore({ steps: ["checkpoint", "write"] }, reaction, 2), ({ failures, series }) => {
        assert.deepStrictEqual(failures.slice(0, 5), [], `${failures.length} runs fail`)
        assert.isAbove(series, 5000)
      })
  )
})
