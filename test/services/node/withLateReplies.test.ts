import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { NodeProgram, TestNode } from "../../../src/index.ts"
import { cases, holding, replyTo } from "../../support/services/holding.ts"

/** Starts a node that holds its resource. A client sends a new request just before each reply to the release. */
const start = Effect.fnUntraced(function* (kind, notes) {
  const peer = ({ body }) =>
    Effect.as(node.deliver("c1", "n0", { type: "echo", msg_id: 2, echo: "new work" }), replyTo(body))
  const node = yield* TestNode.start(
    holding(kind, (note) => notes.push(note)),
    { id: "n0", nodeIds: ["n0", "n1"], peers: { n1: peer, "lin-kv": peer }, stores: NodeProgram.layerMaelstrom }
  )
  yield* node.deliver("c1", "n0", { type: "echo", msg_id: 1, echo: "hold" })
  yield* TestClock.adjust("1 millis")
  return node
})

describe.each(cases)("a TestNode whose $holder releases a resource by $release", (kind) => {
  it.effect("releases it at the end of the test, and starts no new work", () =>
    Effect.gen(function* () {
      const notes = []
      yield* Effect.scoped(start(kind, notes))
      assert.deepStrictEqual(notes, ["held", "released", "closed"])
    })
  )

  it.effect("restarts without releasing it, and runs its other finalizers", () =>
    Effect.gen(function* () {
      const notes = []
      const node = yield* start(kind, notes)
      yield* node.restart
      assert.deepStrictEqual(notes.slice(0, 2), ["held", "closed"])
      assert.isEmpty(node.sent.filter(({ dest }) => dest !== "c1"))
    })
  )
})
