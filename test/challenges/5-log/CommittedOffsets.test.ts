import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Schema } from "effect"
import * as Logs from "../../../src/challenges/5-log/Logs.ts"

const Commits = Arbitrary.schema(
  Schema.Array(
    Schema.Record(Schema.Literals(["a", "b", "c"]), Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 })))
  )
)

describe("CommittedOffsets", () => {
  it("exports all committed offsets, so another instance can commit them", () => {
    const one = Logs.make()
    one.commit({ a: 3, b: 0 })
    const other = Logs.make()
    other.commit({ a: 5 })
    for (const offsets of one.commits()) {
      other.commit(offsets)
    }
    assert.deepStrictEqual(other.committed(["a", "b"]), { a: 5, b: 0 })
  })

  it("only advances offsets, and reports which ones advanced", () => {
    const committed = Logs.make()
    assert.deepStrictEqual(committed.commit({ a: 5, b: 0 }), { a: 5, b: 0 })
    assert.deepStrictEqual(committed.commit({ a: 4, b: 1, c: 2 }), { b: 1, c: 2 })
    assert.deepStrictEqual(committed.commit({ a: 5 }), {})
    assert.deepStrictEqual(committed.committed(["a", "b", "c"]), { a: 5, b: 1, c: 2 })
  })

  it("omits logs that have no commit or were not requested", () => {
    const committed = Logs.make()
    committed.commit({ a: 0, b: 3 })
    assert.deepStrictEqual(committed.committed(["a", "unknown", "toString"]), { a: 0 })
    assert.deepStrictEqual(committed.committed([]), {})
  })

  it.effect.prop(
    "keeps the greatest offset of each log, regardless of the order and repetition of commits",
    [Commits],
    ([commits]) =>
      Effect.sync(() => {
        const here = Logs.make()
        const there = Logs.make()
        const advanced = commits.map(here.commit)
        for (const offsets of [...advanced.toReversed(), ...advanced]) {
          there.commit(offsets)
        }
        const greatest = Object.fromEntries(
          ["a", "b", "c"].flatMap((key) => {
            const own = commits.flatMap((offsets) => (Object.hasOwn(offsets, key) ? [offsets[key as "a"]] : []))
            return own.length === 0 ? [] : [[key, Math.max(...own)]]
          })
        )
        assert.deepStrictEqual(here.committed(["a", "b", "c"]), greatest)
        assert.deepStrictEqual(there.committed(["a", "b", "c"]), greatest)
      })
  )
})
