import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Option } from "effect"
import * as SweepRecord from "../../stored-runs/SweepRecord.ts"

describe("the record of a sweep", () => {
  it.effect.each(["638ccb9", "c7578160"])("that %s stored without a count of unknown runs opens whole", (commit) =>
    Effect.gen(function* () {
      const folder = `${import.meta.dirname}/../fixtures/released/sweeps/${commit}`
      const stored = JSON.parse(yield* (yield* FileSystem.FileSystem).readFileString(`${folder}/sweep.json`))
      const { done, shown, tally } = Option.getOrThrow(yield* SweepRecord.load(folder))
      assert.deepStrictEqual([done, shown, tally], [stored.done, stored.shown, { ...stored.tally, unknown: 0 }])
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect.each(["e12a08c5", "adcdf1da", "76f6f855", "5944d091", "de71d8da"])(
    "that %s stored in versions 2 to 4 opens whole, and is written again with all its keys",
    (commit) =>
      Effect.gen(function* () {
        const folder = `${import.meta.dirname}/../fixtures/released/sweeps/${commit}`
        const stored = JSON.parse(yield* (yield* FileSystem.FileSystem).readFileString(`${folder}/sweep.json`))
        const now = JSON.parse(SweepRecord.encode(Option.getOrThrow(yield* SweepRecord.load(folder))))
        assert.deepStrictEqual(now, { ...stored, format: { name: "sweep", version: 5, since: "0.14.0" } })
      }).pipe(Effect.provide(NodeServices.layer))
  )
})
