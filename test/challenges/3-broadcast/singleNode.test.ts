import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, type Schema } from "effect"
import { layer as singleNode } from "../../../src/challenges/3-broadcast/singleNode.ts"
import { canonicalText, parseJson } from "../../../src/protocol/Json.ts"
import { anyJson } from "../../support/protocol/anyJson.ts"
import * as TestNode from "../../support/services/TestNode.ts"

describe("broadcast on a single node", () => {
  it.effect("starts with no values", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(singleNode)
      assert.deepInclude(yield* node.ask({ type: "read" }), { type: "read_ok", messages: [] })
    })
  )

  it.effect("accepts any topology", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(singleNode)
      assert.strictEqual((yield* node.ask({ type: "topology", topology: { n1: [] } })).type, "topology_ok")
      assert.strictEqual((yield* node.ask({ type: "topology", topology: { x: ["y", "z"] } })).type, "topology_ok")
    })
  )

  it.effect.prop(
    "returns every acknowledged value exactly once",
    [Arbitrary.array(anyJson)],
    ([values]) =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(singleNode)
        for (const message of [...values, ...values]) {
          assert.strictEqual((yield* node.ask({ type: "broadcast", message })).type, "broadcast_ok")
        }
        const { messages } = yield* node.ask({ type: "read" })
        const read = (messages as ReadonlyArray<Schema.Json>).map(canonicalText)
        assert.deepStrictEqual(read.toSorted(), [...new Set(values.map(canonicalText))].toSorted())
      }).pipe(Effect.scoped),
    { arbitrary: { runs: 50 } }
  )

  it.effect("returns integers above 2^53 with all their digits", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(singleNode)
      for (const digits of ["9007199254740992", "9007199254740993", "9007199254740992"]) {
        yield* node.ask({ type: "broadcast", message: parseJson(digits) })
      }
      const { messages } = yield* node.ask({ type: "read" })
      assert.strictEqual(canonicalText(messages as Schema.Json), "[9007199254740992,9007199254740993]")
    })
  )

  it.effect("compares by value, not by identity", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(singleNode)
      for (const message of [1, "1", [1], { v: 1 }, 1, "1", [1], { v: 1 }]) {
        yield* node.ask({ type: "broadcast", message })
      }
      assert.deepInclude(yield* node.ask({ type: "read" }), { messages: [1, "1", [1], { v: 1 }] })
    })
  )
})
