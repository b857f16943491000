import { assert, describe, it } from "@effect/vitest"
import { Array, Schema } from "effect"
import * as Logs from "../../../../src/services/replication/replica/Logs.ts"
import { defaultLimits, makeLimits } from "../../../../src/services/shared/NodeLimits.ts"

/** A log in which each item is its own number. */
const makeLog = (limits = defaultLimits) => {
  const logs = Logs.make()
  const position = Logs.positionOf(logs, [0, 1])
  return {
    log: logs.all[position],
    add: (first, end) => Logs.add(logs, position, first, Array.range(first, end - 1), limits)[1],
    skip: (count) => Logs.skip(logs, position, count),
    missing: (upTo) => Logs.missing(logs, [upTo], Infinity).map(([, first, end]) => [first, end])
  }
}

const upTo = (maximum) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

describe("a replica's log", () => {
  it("keeps the items behind a gap of any length, so that only the gap is requested", () => {
    const { add, missing, skip } = makeLog()
    assert.isEmpty(add(1e9, 1e9 + 30_000))
    assert.deepStrictEqual(missing(1e9 + 30_000), [[0, 1e9]])
    skip(1e9 - 1)
    assert.lengthOf(add(1e9 - 1, 1e9), 30_001)
  })

  it("limits the number of its gaps, and still takes the items that open no further gap", () => {
    const { add, missing } = makeLog(makeLimits({ earlyItems: 2 }))
    for (const first of [1, 3, 6, 4]) {
      add(first, first + 1)
    }
    assert.deepStrictEqual(missing(7).flat(), [0, 1, 2, 3, 5, 7])
    assert.deepStrictEqual(add(0, 3), [0, 1, 2, 3, 4])
  })

  it.prop(
    "delivers each item once and in order, and names exactly the missing items, however the runs overlap",
    { runs: Schema.Array(Schema.Tuple([upTo(20), upTo(4)])) },
    ({ runs }) => {
      const { add, log, missing } = makeLog()
      const delivered = runs.flatMap(([first, more]) => add(first, first + more + 1))
      const arrived = runs.flatMap(([first, more]) => Array.range(first, first + more))
      const lacking = Array.difference(Array.range(0, 25), arrived)
      assert.deepStrictEqual(delivered, Array.range(0, 25).slice(0, lacking[0]))
      assert.deepStrictEqual(
        missing(26).flatMap(([first, end]) => Array.range(first, end - 1)),
        lacking
      )
      add(0, 26)
      assert.deepStrictEqual([log.count, log.early, log.earlyCharacters], [26, [], 0])
    }
  )
})
