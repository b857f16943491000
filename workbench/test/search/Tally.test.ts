import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { countSeeds } from "../../search/Tally.ts"
import * as Distribution from "../../search/Tally.ts"
import * as SeedSet from "../../plan/SeedSet.ts"
import * as Tally from "../../search/Tally.ts"
import { quantiles } from "../../checkers/Latency.ts"
import * as TestOptions from "../../run/TestOptions.ts"

describe("a distribution", () => {
  it("has the quantiles of its values to three digits", () => {
    const values = Array.from({ length: 999 }, (_, index) => (index * 7919) % 1000)
    const distribution = values
      .map((value) => ({ [Distribution.keyOf(value)]: 1 }))
      .reduce(
        (left, right) =>
          Tally.add({ ...Tally.none, figures: { a: left } }, { ...Tally.none, figures: { a: right } }).figures["a"]!
      )
    assert.deepStrictEqual(Distribution.quantiles(distribution), quantiles(values))
    assert.deepStrictEqual([0, 11.849, -2.345, 123_456, 1e-9].map(Distribution.keyOf), [
      "0",
      "11.8",
      "-2.35",
      "123000",
      "1e-9"
    ])
  })
})

describe("a set of seeds", () => {
  it("is a single range once no seed is missing, in any order of insertion", () => {
    const ranges = [
      { first: 4, last: 6 },
      { first: 9, last: 9 },
      { first: 1, last: 3 },
      { first: 7, last: 8 }
    ]
    const sets = ranges.map((_, count) => ranges.slice(0, count + 1).reduce<SeedSet.SeedSet>(SeedSet.add, []))
    assert.deepStrictEqual(sets, [
      [{ first: 4, last: 6 }],
      [
        { first: 4, last: 6 },
        { first: 9, last: 9 }
      ],
      [
        { first: 1, last: 6 },
        { first: 9, last: 9 }
      ],
      [{ first: 1, last: 9 }]
    ])
    assert.deepStrictEqual(sets.map(SeedSet.size), [3, 4, 7, 9])
    assert.deepStrictEqual(
      [3, 7, 9].map((seed) => SeedSet.has(sets[2]!, seed)),
      [true, false, true]
    )
  })
})

describe("a tally", () => {
  const plan = {
    challenge: "3b",
    workload: "broadcast",
    nodes: { kind: "layer", strategy: "flood" },
    seed: 0,
    options: TestOptions.make({ timeLimit: "1 seconds", nemesis: ["partition"], nemesisInterval: "1 seconds" }),
    limits: null,
    strict: false
  } as const

  it.effect("counts runs that show too little for a verdict as unknown, and no others", () =>
    Effect.gen(function* () {
      const seeds = { first: 1, last: 3 }
      const idle = yield* countSeeds({ ...plan, options: { ...plan.options, operations: [] } }, seeds)
      assert.deepInclude(idle.tally, { runs: 3, valid: 0, unknown: 3, unjudged: 0 })
      const { tally } = yield* countSeeds({ ...plan, options: { ...plan.options, rate: 50 } }, seeds)
      assert.isBelow(tally.valid, 3)
      assert.strictEqual(tally.unknown, 0)
    })
  )

  it.effect("describes a run's problems before a limit whose figure the run lacks", () =>
    Effect.gen(function* () {
      const limits = { serverMessagesPerOperation: 30, medianLatencyMillis: 400, maximumLatencyMillis: 600 }
      const idle = { ...plan, limits, options: { ...plan.options, operations: [] } }
      const { failing } = yield* countSeeds(idle, { first: 1, last: 1 })
      const lines = failing[0]!.text!.split("\n")
      assert.notInclude(lines[0], "expected below")
      assert.strictEqual(lines.at(-1), "maximumLatencyMillis could not be measured, expected below 600")
    })
  )

  it.effect("is the same however the seeds were distributed", () =>
    Effect.gen(function* () {
      const whole = yield* countSeeds(plan, { first: 1, last: 12 })
      const parts = yield* Effect.forEach(
        [
          [9, 12],
          [1, 1],
          [2, 8]
        ] as const,
        ([first, last]) => countSeeds(plan, { first, last })
      )
      assert.deepStrictEqual(parts.map(({ tally }) => tally).reduce(Tally.add), whole.tally)
      assert.strictEqual(whole.tally.runs, 12)
      assert.sameMembers(
        parts.flatMap(({ failing }) => failing.map(({ seed }) => seed)),
        whole.failing.map(({ seed }) => seed)
      )
    })
  )
})
