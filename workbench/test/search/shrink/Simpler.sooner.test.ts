import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import * as TestOptions from "../../../run/TestOptions.ts"
import * as Sooner from "../../../search/shrink/Simpler.ts"

const options = TestOptions.make({
  timeLimit: "20 seconds",
  operations: [3, 3.01, 9].map((seconds) => ({ time: seconds * 1e9, client: 0, f: "read", value: null })),
  interventions: [{ what: "heal", seconds: 5, nodes: [] }]
})

const timesOf = ({ interventions = [], operations = [] }: TestOptions.TestOptions) => [
  ...operations.map(({ time }) => time / 1e9),
  ...interventions.map((each) => ("seconds" in each ? each.seconds : undefined))
]

describe("a test with compressed time", () => {
  it("keeps the order of operations, and lengthens no pause", () => {
    const dense = Sooner.dense(options)!
    assert.deepStrictEqual(timesOf(dense), [0, 0.01, 0.11, 0.06])
    assert.isUndefined(Sooner.dense(dense))
    assert.deepStrictEqual(timesOf(Sooner.fromTheStart(options)!), [0, 0.01, 6, 2])
  })

  it("ends when no work is left", () => {
    assert.deepStrictEqual(Sooner.all(options).timeLimit, Duration.seconds(1))
    assert.deepStrictEqual(Sooner.shortest(options)!.timeLimit, Duration.seconds(10))
  })
})
