import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import * as OneWay from "../../src/protocol/OneWay.ts"

describe("OneWay.make", () => {
  it("reuses the schema for the same fields, so simulated nodes share the compiled code", () => {
    const fields = { value: Schema.Int }
    assert.strictEqual(OneWay.make("news", fields).payload, OneWay.make("other news", fields).payload)
    assert.notStrictEqual(OneWay.make("news", { value: Schema.Int }).payload, OneWay.make("news", fields).payload)
  })
})
