import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../src/challenges/1-echo/echo.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { anyJson } from "../../support/protocol/anyJson.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestNode from "../../support/services/TestNode.ts"

describe("echo", () => {
  it.effect("is answered by every node, even if all messages between nodes are lost and a node restarts", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3 })
      yield* cluster.lose(() => true)
      yield* cluster.restart("n1")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* cluster.call(id, Echo.echo, { echo: `to ${id}` }), { echo: `to ${id}` })
      }
      assert.isEmpty(cluster.sent)
    })
  )

  it.effect.prop("echoes any JSON value", [anyJson], ([payload]) =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer)
      const { type, echo } = yield* node.ask({ type: "echo", echo: payload })
      assert.strictEqual(type, "echo_ok")
      assert.strictEqual(JSON.stringify(echo), JSON.stringify(payload))
    }).pipe(Effect.scoped)
  )

  it.effect("keeps keys that have a special meaning in JavaScript", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer)
      const payload: unknown = JSON.parse(`{"__proto__":{"__proto__":1},"constructor":2,"toString":3,"1":4}`)
      const { echo } = yield* node.ask({ type: "echo", echo: payload })
      assert.strictEqual(JSON.stringify(echo), JSON.stringify(payload))
    })
  )
})
