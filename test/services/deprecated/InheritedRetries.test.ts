import { assert, describe, it } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Fiber, Random, Schedule, Schema } from "effect"
import { TestClock } from "effect/testing"
import { type CallOptions, fromStore, Node, NodeId, Rpc } from "../../../src/index.ts"
import { Crash, Timeout } from "../../../src/protocol/RpcError.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as Deprecated from "../../../src/services/deprecated/InheritedRetries.ts"
import { counters, sentOf } from "../../support/services/counters.ts"
import { settle, withTime } from "../../support/services/settle.ts"
import * as TestNode from "../../support/services/TestNode.ts"

describe("Policy.retryForever", () => {
  it.effect("retries a call after any error until it succeeds, at most half a second plus jitter apart", () =>
    Effect.gen(function* () {
      const times: Array<number> = []
      const call = Effect.gen(function* () {
        times.push(yield* Clock.currentTimeMillis)
        return times.length <= 20
          ? yield* times.length % 2 === 0 ? new Timeout({ text: "no reply" }) : new Crash({ text: "a bug" })
          : times.length
      })
      const fiber = yield* Effect.forkChild(Deprecated.retryForever(call), { startImmediately: true })
      yield* TestClock.adjust("1 minute")
      assert.strictEqual(yield* Fiber.join(fiber), 21)
      const delays = times.slice(1).map((time, i) => time - times[i]!)
      assert.isAtLeast(delays[0]!, 16)
      assert.isAtMost(delays[0]!, 24)
      assert.isAtMost(Math.max(...delays), 600)
    }).pipe(Random.withSeed("retries"))
  )

  it.effect("follows the schedule of a layer, and stops when that schedule ends", () =>
    Effect.gen(function* () {
      let calls = 0
      const call = Effect.suspend(() => Effect.fail(new Timeout({ text: `call ${++calls}` })))
      const error = yield* Effect.flip(Deprecated.retryForever(call))
      assert.strictEqual(error.text, "call 4")
    }).pipe(Effect.provideService(Policy.RetryForever, Schedule.recurs(3)))
  )

  it.effect("waits indefinitely for a reply, and resends the request meanwhile", () =>
    Effect.gen(function* () {
      const kv = yield* counters(() => Effect.delay(Effect.succeed({ type: "write_ok" }), "1 minute"))
      const write = yield* Effect.forkChild(Deprecated.retryForever(kv.write("a", 1)), { startImmediately: true })
      yield* settle
      yield* TestClock.adjust("59 seconds")
      yield* settle
      assert.isUndefined(write.pollUnsafe())
      yield* TestClock.adjust("1 second")
      yield* Fiber.join(write)
      const requests = sentOf(kv.node, "write")
      // Fifteen copies in the first four seconds, and then one every 1.2 s.
      assert.closeTo(requests.length, 61, 5)
      assert.strictEqual(new Set(requests.map(({ body }) => body.msg_id)).size, 1)
    })
  )

  it.effect("does not affect later calls, which are sent once", () =>
    Effect.gen(function* () {
      const kv = yield* counters(({ body }) => Effect.succeed(body.type === "write" ? { type: "write_ok" } : undefined))
      yield* Deprecated.retryForever(kv.write("a", 1))
      const cas = yield* Effect.forkChild(Effect.flip(kv.cas("a", 1, 2)), { startImmediately: true })
      yield* settle
      yield* TestClock.adjust("10 seconds")
      assert.strictEqual((yield* Fiber.join(cas))._tag, "Timeout")
      assert.lengthOf(sentOf(kv.node, "cas"), 1)
    })
  )
})

describe("Policy.idempotent", () => {
  it.effect("resends a request on the schedule of a layer until the call times out", () =>
    Effect.gen(function* () {
      const kv = yield* counters(() => Effect.succeed(undefined))
      const write = yield* Effect.forkChild(Effect.flip(Deprecated.idempotent(kv.write("a", 1))), {
        startImmediately: true
      })
      yield* settle
      yield* TestClock.adjust("1 second")
      assert.strictEqual((yield* Fiber.join(write))._tag, "Timeout")
      assert.lengthOf(sentOf(kv.node, "write"), 10)
    }).pipe(
      Effect.provideService(Policy.Resend, Schedule.spaced("100 millis")),
      Effect.provideService(Policy.RpcTimeout, Duration.millis(990))
    )
  )

  it.effect("ends a call with the first reply, even if that reply is an error", () =>
    Effect.gen(function* () {
      let asked = 0
      const kv = yield* counters(() =>
        Effect.sync(() => (++asked < 2 ? undefined : { type: "error", code: 22, text: "not 1" }))
      )
      const cas = yield* Effect.forkChild(Effect.flip(Deprecated.idempotent(kv.cas("a", 1, 2))), {
        startImmediately: true
      })
      yield* settle
      yield* TestClock.adjust("1 second")
      assert.strictEqual((yield* Fiber.join(cas))._tag, "PreconditionFailed")
      assert.strictEqual(asked, 2)
    })
  )
})

describe("a call that was written for 0.6.0, to a peer that ignores probes", () => {
  const Get = Rpc.make("get", { reply: { value: Schema.Int } })

  /** Returns a call to a peer that answers each request at once, except for the request with the number `lost`. */
  const losing = Effect.fnUntraced(function* (lost: number) {
    let requests = 0
    const n0 = ({ body }: { body: { type: string } }) =>
      Effect.sync(() => (body.type === "get" && ++requests !== lost ? { type: "get_ok", value: 1 } : undefined))
    const { context } = yield* TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0 } })
    return (options?: CallOptions) =>
      Effect.map(Context.get(context, Node).call(Get, NodeId.make("n0"), {}, options), ({ value }) => value)
  })

  it.effect("keeps its only retransmission, although an earlier call has just been answered", () =>
    Effect.gen(function* () {
      const call = (yield* losing(2))({ schedule: Schedule.spaced("1 second").pipe(Schedule.upTo({ times: 2 })) })
      assert.deepStrictEqual(yield* withTime(Effect.all([call, call], { concurrency: 2 })), [1, 1])
    })
  )

  it.effect("is resent if it reads for a store of the program's own, whose collection has long values", () =>
    Effect.gen(function* () {
      const get = yield* losing(1)
      const kv = fromStore("own", { read: () => get(), write: () => Effect.void, cas: () => Effect.void })
      const numbers = kv.collection({ key: Schema.String, value: Schema.Int, hasLongValues: true })
      assert.strictEqual(yield* withTime(numbers.read("k")), 1)
    })
  )
})
