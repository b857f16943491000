import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as Topics from "../../../src/challenges/shared/Topics.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

const after = (changes: ReadonlyArray<Topics.Change>) => changes.reduce(Topics.apply, Topics.empty)

const keys = ["a", "b", "c"] as const
const Key = Schema.Literals(keys)
const Commit = Schema.Record(Key, Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))))
const Changes = Schema.Array(Schema.Union([Schema.Tuple([Key, Schema.String]), Commit]))

/** Everything that clients can see. */
const visible = (topics: Topics.Topics) => [
  Topics.poll(defaultLimits, topics, { a: 0, b: 0, c: 0 }),
  Topics.committed(topics, keys)
]

describe("Topics", () => {
  it("numbers the records of each log separately, and returns them from an offset on", () => {
    const topics = after([
      ["a", "a0"],
      ["b", "b0"],
      ["a", "a1"],
      ["a", "a2"]
    ])
    assert.deepStrictEqual(
      keys.map((key) => Topics.nextOffset(topics, key)),
      [3, 1, 0]
    )
    assert.deepStrictEqual(Topics.poll(defaultLimits, topics, { a: 1, b: 1, unknown: 0 }), {
      a: [
        [1, "a1"],
        [2, "a2"]
      ]
    })
    assert.deepStrictEqual(Topics.poll(defaultLimits, topics, { a: Number.MAX_SAFE_INTEGER }), {})
  })

  it("stores records at given offsets, each once, and appends after the last of them", () => {
    const elements: ReadonlyArray<Topics.Element> = [
      ["a", 7, "c"],
      ["a", 2, "a"],
      ["a", 5, "b"],
      ["a", 5, "b"],
      ["a", 5, "another"]
    ]
    const topics = Topics.append(elements.reduce(Topics.merge, Topics.empty), "a", "d")
    assert.deepStrictEqual(Topics.read(topics, "a"), [
      [2, "a"],
      [5, "another"],
      [5, "b"],
      [7, "c"],
      [8, "d"]
    ])
  })

  it.each([
    [511, 1],
    [512, 1],
    [0, 3_000_000],
    [1, 1_000_000]
  ])("ends no poll between the records of one offset, after %i others of %i characters", (others, length) => {
    const entries = [
      ...Array.from({ length: others }, (_, offset) => [offset, "m".repeat(length)]),
      ...["x", "y", "z"].map((letter) => [others, letter.repeat(length)]),
      [others + 1, "last"]
    ]
    const topics = entries.reduce((all, [offset, record]) => Topics.put(all, "a", offset, record), Topics.empty)
    const consumed = []
    while (consumed.at(-1)?.[1] !== "last") {
      consumed.push(...Topics.poll(defaultLimits, topics, { a: (consumed.at(-1)?.[0] ?? -1) + 1 }).a)
    }
    assert.lengthOf(consumed, entries.length)
    assert.deepStrictEqual(consumed, entries)
  })

  it.each(["-0", "1.0", "1e16", "1.2345678901234567e20", '"\\ud800"', '{"b":[],"__proto__":1,"10":2,"9":3}'])(
    "keeps the record %s once, although a peer's snapshot brings it back as text",
    (text) => {
      const topics = after([["a", parseJson(text)]])
      const merged = parseJson(JSON.stringify(Topics.snapshot(topics))).reduce(Topics.merge, topics)
      assert.lengthOf(Topics.read(merged, "a"), 1)
    }
  )

  it("hides the records from a given offset on", () => {
    const topics = after([
      ["a", "a0"],
      ["a", "a1"]
    ])
    assert.deepStrictEqual(Topics.poll(defaultLimits, topics, { a: 0 }, { below: 1 }), { a: [[0, "a0"]] })
    assert.deepStrictEqual(Topics.read(topics, "a", 1), [[0, "a0"]])
  })

  it("accepts any JSON value as a record, and any string as a key", () => {
    const records = [null, 0, "", false, [[]], { a: null }]
    for (const key of ["", "constructor", "__proto__"]) {
      const topics = after([...records.map((record) => [key, record] as const), { [key]: 1 }])
      assert.deepStrictEqual(Object.entries(Topics.poll(defaultLimits, topics, { [key]: 0 })), [
        [key, [...records.entries()]]
      ])
      assert.deepStrictEqual(Object.entries(Topics.committed(topics, [key, "toString"])), [[key, 1]])
    }
  })

  it("reports which offsets a commit would raise", () => {
    const topics = after([{ a: 5, b: 0 }])
    assert.deepInclude(Topics.uncommitted(topics, { a: 4, b: 1, c: 0 }), { value: { b: 1, c: 0 } })
    assert.strictEqual(Topics.uncommitted(topics, { a: 5, b: 0 })._tag, "None")
  })

  it.effect.prop(
    "keeps the highest committed offset of each log, in any order of commits",
    [Schema.Array(Commit)],
    ([commits]) =>
      Effect.sync(() => {
        const highest = Object.fromEntries(
          keys
            .map((key) => [key, Math.max(...commits.map((offsets) => offsets[key] ?? -1))] as const)
            .filter(([, offset]) => offset >= 0)
        )
        assert.deepStrictEqual(Topics.committed(after(commits), keys), highest)
        assert.deepStrictEqual(Topics.highest([...commits.toReversed(), ...commits]), highest)
      })
  )

  it.effect.prop("is rebuilt from a snapshot that is merged into an older state", [Changes], ([changes]) =>
    Effect.sync(() => {
      const topics = after(changes)
      const older = after(changes.slice(0, changes.length / 2))
      assert.deepStrictEqual(visible(Topics.snapshot(topics).reduce(Topics.merge, older)), visible(topics))
      assert.deepStrictEqual(visible(Topics.snapshot(older).reduce(Topics.merge, topics)), visible(topics))
    })
  )
})
