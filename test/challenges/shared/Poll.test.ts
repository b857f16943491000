import { assert, describe, it } from "@effect/vitest"
import { Array, Record } from "effect"
import * as Poll from "../../../src/challenges/shared/Poll.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

const records = (count: number, record = "record") =>
  Array.makeBy(count, (offset) => [offset, record] as const).slice(0, count)

/** The reply to a poll from the start of logs with these records. */
const poll = (logs: Poll.Records) =>
  Poll.limit(
    defaultLimits,
    Record.map(logs, () => 0),
    Record.toEntries(logs)
  )

/** How many records a reply has of logs with these numbers of records, in the order in which it took them. */
const counts = (sizes: ReadonlyArray<number>) =>
  Object.values(poll(Object.fromEntries(sizes.map((size, index) => [`k${index}`, records(size)])))).map(
    ({ length }) => length
  )

const countOfLength = (length: number) =>
  Record.map(poll({ k: records(512, "m".repeat(length)) }), (taken) => taken.length)

describe("the reply to a poll", () => {
  it("has the first 512 records of a log", () => {
    assert.sameMembers(counts([511, 512, 513]), [511, 512, 512])
    assert.deepStrictEqual(poll({ k: records(513) }), { k: records(512) })
  })

  it("has 4,096 records, in equal shares of all logs", () => {
    assert.deepStrictEqual(counts(Array.replicate(512, 8)), Array.replicate(512, 8))
    // 4,096 = 456 + 8 × 455, and the last log has only one record.
    assert.deepStrictEqual(counts([...Array.replicate(512, 8), 1]), [456, ...Array.replicate(455, 7), 1])
    assert.lengthOf(counts(Array.replicate(1, 4_097)), 4_096)
  })

  it("leaves out logs without records, and gives their shares to the other logs", () => {
    assert.deepStrictEqual(counts([0, 0, ...Array.replicate(600, 8)]), Array.replicate(512, 8))
  })

  it("ends with the record that fills its room, so a long record does not wait for its log to come first", () => {
    const logs: Poll.Records = { a: records(2), b: records(2), long: records(3, "m".repeat(2_000)) }
    for (const offset of Array.range(0, 20)) {
      const reply = Poll.select(
        defaultLimits,
        { a: offset, b: 0, long: 0 },
        (key, max) => logs[key]!.slice(0, max),
        1_000
      )
      assert.lengthOf(reply["long"] ?? [], 1)
      assert.strictEqual(Object.keys(reply).at(-1), "long")
    }
  })

  it("ends early if the records are long, but has at least one record", () => {
    assert.deepStrictEqual(countOfLength(1_000_000), { k: 2 })
    assert.deepStrictEqual(countOfLength(5_000_000), { k: 1 })
  })
})
