import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Result } from "effect"
import { TestClock } from "effect/testing"
import * as perNode from "../../src/challenges/4-counter/perNode.ts"
import * as sharedCas from "../../src/challenges/4-counter/other-authors/sharedCas.ts"
import * as replicated from "../../src/challenges/5-log/alternatives/replicated.ts"
import * as sharded from "../../src/challenges/5-log/sharded.ts"
import { find } from "../../src/challenges/registry.ts"
import { maxRequestLength } from "../../src/protocol/Limits.ts"
import { encodeMessage } from "../../src/protocol/Line.ts"
import { Counter, Kafka } from "../../src/protocol/WorkloadCalls.ts"
import { isError } from "../support/services/replies.ts"
import { withTime } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import { key, strategies } from "../support/challenges/5-log/owners.ts"
import { Json } from "../../src/protocol/Json.ts"
import { LinKv, Node } from "../../src/index.ts"
import { defaultLimits } from "../../src/services/shared/NodeLimits.ts"

describe("while the store is silent", () => {
  it.effect("10,000 additions wait, and the next one is refused and never counted", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(perNode.layer("grow-only"), { nodes: 1 })
      const add = (delta: number) => cluster.node("n0").ask({ type: "add", delta })
      yield* cluster.isolate("seq-kv")
      // The first addition is being written, and is no longer in the queue.
      yield* Effect.forkChild(add(1))
      yield* TestClock.adjust("100 millis")
      const waiting = yield* Effect.forkChild(
        Effect.all(Array.replicate(add(1), defaultLimits.queuedRequests), { concurrency: "unbounded" })
      )
      yield* TestClock.adjust("100 millis")
      isError(yield* add(1_000_000), 11, "already waiting")

      yield* cluster.heal
      assert.isTrue((yield* withTime(Fiber.join(waiting))).every(({ type }) => type === "add_ok"))
      assert.deepStrictEqual(yield* cluster.call("n0", Counter.read, {}), { value: 1 + defaultLimits.queuedRequests })
    })
  )

  it.effect("10,000 sends wait, and the next one is refused and never stored", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer)
      yield* cluster.isolate("lin-kv")
      const send = (id: string, msg: unknown) => cluster.node(id).ask({ type: "send", key, msg })
      // The first send is being written, and is no longer in the queue.
      yield* Effect.forkChild(send("n0", "first"))
      yield* TestClock.adjust("100 millis")
      const waiting = yield* Effect.forkChild(
        Effect.all(
          Array.makeBy(defaultLimits.queuedRequests, (msg) => send("n0", msg)),
          { concurrency: "unbounded" }
        )
      )
      yield* TestClock.adjust("100 millis")
      assert.deepInclude(yield* send("n0", "refused"), { code: 11 })
      yield* cluster.heal
      assert.isTrue((yield* withTime(Fiber.join(waiting))).every(({ type }) => type === "send_ok"))
      assert.deepInclude(yield* withTime(send("n0", "next")), { offset: defaultLimits.queuedRequests + 1 })
    })
  )

  it.effect.each([
    { strategy: "cas", type: "poll" },
    { strategy: "primary", type: "poll" },
    { strategy: "primary", type: "commit_offsets" }
  ])("a $type of $strategy asks for 1,000 of its keys at a time", ({ strategy, type }) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(find("5b")!.strategies[strategy]!.layer, { nodes: 1 })
      const offsets = Object.fromEntries(Array.makeBy(1_000 + 1, (index) => [`k${index}`, 0]))
      yield* cluster.isolate("lin-kv")
      const reply = yield* Effect.forkChild(cluster.node("n0").ask({ type, offsets }))
      yield* TestClock.adjust(0)
      assert.strictEqual(cluster.sent.length, 1_000)
      yield* cluster.heal
      assert.strictEqual((yield* withTime(Fiber.join(reply))).type, `${type}_ok`)
    })
  )
})

describe("a counter in one shared key", () => {
  it.effect.each(["seq-kv", "n1"])("keeps 10,000 additions for a silent %s, and refuses the next", (silent) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharedCas.layer("grow-only"), { nodes: silent === "n1" ? 2 : 1 })
      const add = (delta: number) => cluster.node("n0").ask({ type: "add", delta })
      yield* cluster.cut("n0", silent)
      const waiting = yield* Effect.forkChild(
        Effect.all(Array.replicate(add(1), defaultLimits.queuedRequests), { concurrency: "unbounded" })
      )
      // A store that answers takes these additions in a row, and the clock does not wait for so many calls.
      yield* silent === "n1" ? Fiber.await(waiting) : Effect.void
      yield* TestClock.adjust("100 millis")
      isError(yield* withTime(add(1_000_000), "100 millis"), 11, "already waiting")
      // Only a silent store makes a node refuse the additions of its peers too.
      const reply = yield* cluster.askAs("n0", "n0", { type: "count", delta: 1 })
      assert.strictEqual(reply.code, silent === "n1" ? undefined : 11)
      assert.isTrue((yield* withTime(Fiber.join(waiting))).every(({ code }) => code !== 11))
    })
  )
})

describe("a record that fills more than half of a message", () => {
  // The request is within its limit, but each number grows to 21 digits.
  const request = `{"type":"send","key":"k","msg":["${"m".repeat(maxRequestLength - 1_000)}"${",1e20".repeat(100)}]}`

  it.effect("is refused by a compare-and-set that would carry it twice", () =>
    Effect.gen(function* () {
      const layer = Node.serve(Kafka.send, ({ key, msg }) =>
        LinKv.use((kv) => Effect.as(kv.collection({ key: Json, value: Json }).cas(key, msg, msg), { offset: 0 }))
      )
      const cluster = yield* TestCluster.start(layer, { nodes: 1 })
      isError(yield* cluster.ask("n0", request), 12, "too long")
    })
  )

  it.effect("is stored by a sharded log, which sends it once", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { nodes: 1 })
      // The transport over stdio drops such a message.
      yield* cluster.lose((message) => Result.isFailure(encodeMessage(message)))
      assert.deepInclude(yield* cluster.ask("n0", request), { offset: 0 })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key: "k", msg: "next" }), { offset: 1 })
    })
  )
})

describe("the owner of a replicated log", () => {
  it.effect("acknowledges 10,000 records that no peer has, refuses the next, and skips them all after a crash", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(replicated.layer)
      yield* TestClock.adjust("1 second")
      yield* cluster.cut("n0", "n1")
      const sends = Array.makeBy(10_000, (msg) => cluster.node("n0").call(Kafka.send, { key, msg }))
      assert.deepStrictEqual((yield* withTime(Effect.all(sends, { concurrency: 100 }))).at(-1), { offset: 9_999 })
      isError(yield* cluster.ask("n0", { type: "send", key, msg: "one more" }), 11, "10000 records")

      yield* cluster.crash("n0")
      yield* cluster.heal
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key, msg: "next" }), { offset: 10_000 })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key, msg: "no gap" }), { offset: 10_001 })
    })
  )
})

describe.each(strategies)("the owner of a log: $name", ({ forward, layer }) => {
  it.effect("recognises a duplicate after 10,000 other sends, and after 10,001", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.askAs("n1", "n0", forward("once"))
      for (const sends of Array.chunksOf(Array.makeBy(10_000, String), 2_500)) {
        const replies = yield* withTime(
          Effect.forEach(sends, (msg) => cluster.node("n0").request("n1", "n0", forward(msg)), {
            concurrency: "unbounded"
          })
        )
        assert.strictEqual(replies.at(-1)?.type, "forward_send_ok")
        yield* TestClock.adjust("1 second")
      }
      assert.strictEqual((yield* cluster.askAs("n1", "n0", forward("once"))).offset, 0)
      assert.strictEqual((yield* cluster.askAs("n1", "n0", forward("one more"))).offset, 10_001)
      assert.strictEqual((yield* cluster.askAs("n1", "n0", forward("once"))).offset, 0)
    })
  )
})
