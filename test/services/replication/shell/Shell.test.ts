import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Node } from "../../../../src/services/Node.ts"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as Replication from "../../../../src/services/replication/Replication.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import { Timers } from "../../../../src/services/Timers.ts"
import { settle } from "../../../support/services/settle.ts"
import * as TestNode from "../../../support/services/TestNode.ts"

const options = {
  name: "numbers",
  item: Schema.Int,
  topology: Topology.star,
  flush: Flush.immediately,
  deliver: () => {}
}

const leaf = Effect.map(TestNode.services({ id: "n1", nodeIds: ["n0", "n1"] }), ({ context }) =>
  Context.get(context, Node)
)

describe("the shell of a replica", () => {
  it.effect("keeps the timers of a step if its caller is interrupted while a message waits to be sent", () =>
    Effect.gen(function* () {
      const sent: Array<{ readonly ask?: string }> = []
      let isBlocked = false
      const send: Node["Service"]["send"] = (_oneWay, _dest, payload) =>
        Effect.suspend(() => (isBlocked ? Effect.never : Effect.sync(() => void sent.push(payload as never))))
      const node = Layer.succeed(Node, { ...(yield* leaf), send })
      const { append } = yield* Effect.provide(Replication.make(options), [node, Timers.layer, Storage.layerNone])
      isBlocked = true
      const appending = yield* Effect.forkChild(append(7))
      yield* settle
      yield* Fiber.interrupt(appending)
      isBlocked = false
      yield* TestClock.adjust("1 second")
      assert.deepInclude(
        sent.find(({ ask }) => ask === "always"),
        { runs: [[0, 0, [7]]] } as never
      )
    })
  )

  it.effect("starts all its timers through the service `Timers`", () =>
    Effect.gen(function* () {
      let sent = 0
      const node = Layer.succeed(Node, { ...(yield* leaf), send: () => Effect.sync(() => void sent++) })
      const stopped = Layer.succeed(Timers, { recur: () => Effect.void })
      const replication = Replication.make({ ...options, flush: Flush.after("1 second") })
      const { append } = yield* Effect.provide(replication, [node, stopped, Storage.layerNone])
      yield* append(7)
      yield* TestClock.adjust("1 minute")
      assert.strictEqual(sent, 1, "only the request of its start")
    })
  )
})
