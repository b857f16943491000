import { describe, it } from "@effect/vitest"
import { deliversEverything, dropsEverything, Fate } from "../../../../../test/support/services/replication/fates.ts"
import { sweep } from "../../../support/sweep.ts"

describe("step, in many more sequences of events than `test` has time for", () => {
  it.prop(
    "delivers every item of a live node everywhere once and in order, despite loss, duplicates, delays and restarts",
    [Fate],
    deliversEverything,
    { arbitrary: { runs: sweep(500).length } }
  )

  it.prop("keeps no item once all nodes have it", [Fate], dropsEverything, { arbitrary: { runs: sweep(200).length } })
})
