import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import * as replicated from "../../../src/challenges/5-log/further/replicated.ts"
import * as sharded from "../../../src/challenges/5-log/sharded.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { pass, withTime } from "../../services/settle.ts"
import * as TestCluster from "../../services/TestCluster.ts"
import { keyOf } from "./keyOf.ts"

const key = keyOf("n0", ["n0", "n1"])

describe.each([
  {
    name: "sharded",
    layer: sharded.layer,
    forward: (msg: string) => ({ type: "forward_send", record: [key, msg, msg] })
  },
  {
    name: "replicated",
    layer: replicated.layer,
    forward: (msg: string) => ({ type: "forward_send", key, msg, name: msg })
  }
])("the owner of a log: $name", ({ forward, layer }) => {
  it.effect("appends a forwarded send once if its copies arrive together, later, or after a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { latency: "5 millis" })
      const together = ["a", "a", "b"].map((msg) => cluster.node("n0").ask(forward(msg)))
      const replies = yield* withTime(Effect.all(together, { concurrency: "unbounded" }))
      const later = yield* cluster.ask("n0", forward("a"))
      yield* pass("1 minute")
      yield* cluster.restart("n0")
      const restarted = yield* cluster.ask("n0", forward("b"))
      assert.deepStrictEqual(
        [...replies, later, restarted].map(({ offset }) => offset),
        [0, 0, 1, 0, 1]
      )
      const { msgs } = yield* cluster.call("n0", Kafka.poll, { offsets: { [key]: 0 } })
      assert.deepStrictEqual(msgs, {
        [key]: [
          [0, "a"],
          [1, "b"]
        ]
      })
    })
  )

  it.effect("recognises a duplicate after 10,000 other sends", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.ask("n0", forward("once"))
      for (const sends of Array.chunksOf(Array.makeBy(10_000, String), 2_500)) {
        const replies = yield* withTime(
          Effect.forEach(sends, (msg) => cluster.node("n0").ask(forward(msg)), { concurrency: "unbounded" })
        )
        assert.strictEqual(replies.at(-1)?.type, "forward_send_ok")
        yield* pass("1 second")
      }
      assert.strictEqual((yield* cluster.ask("n0", forward("once"))).offset, 0)
    })
  )
})
