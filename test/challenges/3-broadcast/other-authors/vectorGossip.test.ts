import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../../src/challenges/3-broadcast/other-authors/vectorGossip.ts"
import * as TestNode from "../../../support/services/TestNode.ts"

describe("gossip by vector clocks", () => {
  it.effect("answers a heartbeat with the values that its sender lacks", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer("random"), { id: "n1", nodeIds: ["n0", "n1"] })
      yield* node.ask({ type: "broadcast", message: "a" })
      yield* node.ask({ type: "broadcast", message: "b" })
      yield* node.deliver("n0", "n1", { type: "heartbeat", have: [0, 1] })
      yield* node.ask({ type: "read" })
      assert.deepStrictEqual(
        node.sent.filter(({ dest }) => dest === "n0").map(({ body }) => body),
        [{ type: "delta", runs: [[1, 1, ["b"]]] }]
      )
    })
  )

  it.effect("accepts values that follow a gap once the gap is filled", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer("random"), { id: "n1", nodeIds: ["n0", "n1"] })
      const delta = (...run: [number, number, Array<string>]) =>
        node.deliver("n0", "n1", { type: "delta", runs: [run] })
      const read = Effect.map(node.ask({ type: "read" }), ({ messages }) => messages)
      yield* delta(0, 1, ["b"])
      assert.deepStrictEqual(yield* read, [])
      yield* delta(0, 0, ["a"])
      yield* delta(0, 0, ["a", "b"])
      assert.deepStrictEqual(yield* read, ["a", "b"])
    })
  )

  it.effect("tolerates messages from another cluster", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer("random"), { id: "n1", nodeIds: ["n0", "n1"] })
      yield* node.deliver("n0", "n1", { type: "delta", runs: [[7, 0, ["x"]]] })
      yield* node.deliver("n0", "n1", { type: "delta", runs: [[1, 0, ["mine"]]] })
      yield* node.deliver("n0", "n1", { type: "heartbeat", have: [0, 0, 0] })
      yield* node.deliver("n9", "n1", { type: "heartbeat", have: [0, 0] })
      yield* node.ask({ type: "broadcast", message: "a" })
      assert.deepInclude(yield* node.ask({ type: "read" }), { messages: ["a"] })
      assert.isTrue(node.sent.every(({ dest }) => dest === "c1"))
    })
  )
})
