import { assert, describe, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Option } from "effect"
import { countAll } from "../../../../cli/commands/sweep/countAll.ts"
import type { RangeResult, Workers } from "../../../../cli/threads/Workers.ts"
import type { Seeds } from "../../../../plan/SeedSet.ts"
import * as SweepRecord from "../../../../stored-runs/SweepRecord.ts"
import * as Tally from "../../../../search/Tally.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

const record: SweepRecord.SweepRecord = {
  id: "a",
  plan: {
    challenge: "1",
    workload: "echo",
    nodes: { kind: "layer", strategy: "echo" },
    options: TestOptions.make({}),
    limits: null,
    strict: false
  },
  arguments: ["1"],
  seeds: { first: 1, last: 1000 },
  version: "1",
  began: 0,
  millis: 0,
  sizes: [{ first: 1, size: 1 }],
  done: [],
  tally: Tally.none,
  shown: {}
}

/** Every seventh seed fails. */
const resultOf = (seeds: Seeds): RangeResult => {
  const runs = seeds.last - seeds.first + 1
  const all = Array.from({ length: runs }, (_, index) => seeds.first + index)
  const failing = all.filter((seed) => seed % 7 === 0).map((seed) => ({ seed, findings: ["lost"] }))
  return {
    seeds,
    counted: { tally: { ...Tally.none, runs, valid: runs - failing.length }, failing, millis: runs * 50 }
  }
}

const nothing = { shown: () => ({}), counted: () => Effect.void, failed: () => Effect.void }

describe("the count of a sweep", () => {
  it.effect("counts each range once, even if workers repeat or reorder ranges", () =>
    Effect.gen(function* () {
      const folder = yield* SweepRecord.makeFolder(yield* temporaryDirectory, record)
      const waiting: Array<Seeds> = []
      const twice: Array<Seeds> = []
      let most = 0
      const workers: Workers = {
        capacity: () => 16,
        give: (seeds) => Effect.sync(() => (most = Math.max(most, waiting.push(seeds)))),
        results: (count) =>
          Effect.sync(() => {
            const some = waiting.splice(-Math.min(count, 3))
            twice.push(...some)
            return { results: [...some, ...twice.slice(-5, -2)].map(resultOf), confirmed: Effect.void }
          }),
        finished: Effect.void
      }
      const { done, sizes, tally } = yield* countAll(folder, record, workers, nothing)
      assert.deepStrictEqual([done, sizes.at(-1)?.size, most], [[record.seeds], 10, 16])
      assert.deepStrictEqual([tally.runs, tally.valid], [1000, 1000 - 142])
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect.each([1, 2, 4, 8, 16])("resumes just after its ranges have grown, with %i ranges in progress", (capacity) =>
    Effect.gen(function* () {
      const sizes = [...record.sizes, { first: 9, size: 2 }]
      const first = { first: 1, last: 1 }
      const begun = { ...record, sizes, done: [first], tally: resultOf(first).counted.tally }
      const folder = yield* SweepRecord.makeFolder(yield* temporaryDirectory, begun)
      const waiting: Array<Seeds> = []
      const workers: Workers = {
        capacity: () => capacity,
        give: (seeds) => Effect.sync(() => waiting.push(seeds)),
        results: () =>
          Effect.sync(() => {
            assert.isNotEmpty(waiting, "the sweep waits for a result, but no range is in progress")
            return { results: [resultOf(waiting.shift()!)], confirmed: Effect.void }
          }),
        finished: Effect.void
      }
      const { done, tally } = yield* countAll(folder, begun, workers, nothing)
      assert.deepStrictEqual([done, tally.runs, tally.valid], [[record.seeds], 1000, 1000 - 142])
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect("acknowledges results only once they are written, and resumes from there", () =>
    Effect.gen(function* () {
      const folder = yield* SweepRecord.makeFolder(yield* temporaryDirectory, record)
      const confirmed = new Set<number>()
      const waiting: Array<Seeds> = []
      const crewOf = (last: number): Workers => ({
        capacity: () => 4,
        give: (seeds) => Effect.sync(() => waiting.push(seeds)),
        results: () =>
          Effect.suspend(() => {
            const seeds = waiting.shift()!
            return seeds.first > last
              ? Effect.interrupt
              : Effect.succeed({
                  results: [resultOf(seeds)],
                  confirmed: Effect.sync(() => confirmed.add(seeds.first))
                })
          }),
        finished: Effect.void
      })
      yield* Effect.exit(countAll(folder, record, crewOf(500), nothing))
      const written = Option.getOrThrow(yield* SweepRecord.load(folder))
      for (const first of confirmed) {
        assert.isTrue(written.done.some((seeds) => seeds.first <= first && first <= seeds.last))
      }
      yield* SweepRecord.forgetUncounted(folder, written)
      waiting.length = 0
      const { tally } = yield* countAll(folder, written, crewOf(1000), nothing)
      assert.deepStrictEqual([tally.runs, tally.valid], [1000, 1000 - 142])
    }).pipe(Effect.provide(NodeServices.layer))
  )
})
