import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { explain } from "../../../src/protocol/Text.ts"
import { versioned } from "../../data/versioned.ts"

const format = { name: "counts", version: 2, since: "0.4.0" }

/** A count, which had another name before it had a format. */
const Counts = versioned(format, Schema.Struct({ count: Schema.Int }), (stored) =>
  typeof stored === "object" && stored !== null && "number" in stored ? { count: stored.number } : stored
)

const decode = Schema.decodeUnknownEffect(Counts)

describe("stored data", () => {
  it.effect("starts with its format, which is removed on reading", () =>
    Effect.gen(function* () {
      const stored = yield* Schema.encodeEffect(Counts)({ count: 3 })
      assert.strictEqual(JSON.stringify(stored), `{"format":${JSON.stringify(format)},"count":3}`)
      assert.deepStrictEqual(yield* decode(stored), { count: 3 })
    })
  )

  it.effect("is read if it has no format yet, or an earlier version", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* decode({ number: 3 }), { count: 3 })
      assert.deepStrictEqual(yield* decode({ format: { ...format, version: 1 }, count: 3 }), { count: 3 })
    })
  )

  it.effect.each([
    {
      found: { name: "counts", version: 3, since: "0.9.0" },
      problem: "its format, counts 3, needs glomers 0.9.0 or newer"
    },
    { found: { name: "names", version: 1, since: "0.2.0" }, problem: "its format is names, expected counts" }
  ])("is refused with the message: $problem", ({ found, problem }) =>
    Effect.gen(function* () {
      assert.strictEqual(explain(yield* Effect.flip(decode({ format: found, count: 3 }))), problem)
    })
  )
})
