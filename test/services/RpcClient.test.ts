import { inspect } from "node:util"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Fiber, Schedule } from "effect"
import { HttpClient, HttpClientError, HttpClientResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { RpcClient } from "../../src/client.ts"
import { Rpc, Rpcs } from "../../src/index.ts"
import { Counter } from "../../src/protocol.ts"
import { withTime } from "../support/services/settle.ts"

const behaviours = {
  up: Effect.sync(() => Response.json({ value: 7 })),
  busy: Effect.sync(() => Response.json({ code: 11, text: "busy" }, { status: 503 })),
  refusing: Effect.sync(() => Response.json({ code: 22, text: "no" }, { status: 409 })),
  crashing: Effect.sync(() => Response.json({ code: 13, text: "died" }, { status: 500 })),
  old: Effect.sync(() => Response.json({ code: 10, text: "no handler" }, { status: 501 })),
  custom: Effect.sync(() => Response.json({ code: 1000, text: "mine" }, { status: 500 })),
  slow: Effect.delay(
    Effect.sync(() => Response.json({ value: 7 })),
    "4500 millis"
  ),
  frozen: Effect.never,
  // Undici and `fetch` give up connecting after 10 s, and check that twice a second.
  off: Effect.delay(Effect.fail({ code: "UND_ERR_CONNECT_TIMEOUT" }), "10500 millis")
}

/** A client of fake nodes, whose behaviour a test can change. Each node is named by one letter. */
const clientOf = Effect.fnUntraced(function* (
  nodes: Record<string, keyof typeof behaviours>,
  { isIdempotent = false, ...options }: RpcClient.Options & { isIdempotent?: boolean } = {}
) {
  const tried: Array<string> = []
  const http = HttpClient.make((request, { host }) => {
    tried.push(host)
    return Effect.mapBoth(behaviours[nodes[host]!], {
      onSuccess: (response) => HttpClientResponse.fromWeb(request, response),
      onFailure: (cause) =>
        new HttpClientError.HttpClientError({ reason: new HttpClientError.TransportError({ request, cause }) })
    })
  })
  const urls = Object.keys(nodes).map((name) => `http://${name}`)
  const group = Rpcs.make(Rpc.make("read", { reply: Counter.read.reply.fields, isIdempotent }))
  const client = yield* Effect.provideService(RpcClient.make(group, urls, options), HttpClient.HttpClient, http)
  const outcome = Effect.match(client.read({}), { onSuccess: () => "ok", onFailure: ({ _tag }) => _tag })
  /** Calls once. Returns the nodes that were tried since the last such call, and the outcome. */
  const call = Effect.map(withTime(outcome), (tag) => `${tried.splice(0).join("")} ${tag}`)
  return { call, nodes, outcome }
})

describe("RpcClient with several nodes", () => {
  it.effect("tries one node after another, and stays with the node that answered", () =>
    Effect.gen(function* () {
      const { call, nodes } = yield* clientOf({ a: "busy", b: "busy", c: "up" })
      assert.strictEqual(yield* call, "abc ok")
      nodes["a"] = "up"
      assert.strictEqual(yield* call, "c ok")
      nodes["c"] = "busy"
      assert.strictEqual(yield* call, "ca ok")
    })
  )

  it.effect("passes a definite error on, and stays with its node", () =>
    Effect.gen(function* () {
      const { call } = yield* clientOf({ a: "busy", b: "refusing", c: "up" })
      assert.deepStrictEqual([yield* call, yield* call], ["ab PreconditionFailed", "b PreconditionFailed"])
    })
  )

  it.effect.each([
    ["crashing", "Crash"],
    ["frozen", "Timeout"]
  ] as const)("does not repeat a call at a %s node, and begins the next call elsewhere", ([behaviour, tag]) =>
    Effect.gen(function* () {
      const { call } = yield* clientOf({ a: "busy", b: behaviour, c: "up" }, { timeout: 250 })
      assert.deepStrictEqual([yield* call, yield* call], [`ab ${tag}`, "c ok"])
    })
  )

  it.effect("gets past a frozen node if its caller has a shorter timeout", () =>
    Effect.gen(function* () {
      const { call, outcome } = yield* clientOf({ a: "frozen", b: "up" })
      yield* withTime(Effect.timeoutOption(outcome, 50))
      assert.strictEqual(yield* call, "ab ok")
    })
  )

  it.effect.each([2, 3, 4])("moves on by one node if %s calls fail together", (count) =>
    Effect.gen(function* () {
      const { call, outcome } = yield* clientOf({ a: "frozen", b: "up", c: "up" }, { timeout: 50 })
      yield* withTime(Effect.replicateEffect(outcome, count, { concurrency: "unbounded" }))
      assert.strictEqual(yield* call, `${"a".repeat(count)}b ok`)
    })
  )

  it.effect("does not return to a node because of an old call's late failure", () =>
    Effect.gen(function* () {
      const { call, nodes, outcome } = yield* clientOf({ a: "frozen", b: "busy", c: "up" })
      const old = yield* Effect.forkChild(outcome, { startImmediately: true })
      yield* TestClock.adjust(10)
      nodes["a"] = "busy"
      assert.strictEqual(yield* call, "aabc ok")
      yield* Fiber.interrupt(old)
      assert.strictEqual(yield* call, "c ok")
    })
  )

  it.effect("fails with the last refusal if the time runs out between attempts, or the schedule ends", () =>
    Effect.gen(function* () {
      const late = yield* clientOf({ a: "busy", b: "busy" }, { timeout: 450 })
      assert.strictEqual(yield* late.call, "ababa TemporarilyUnavailable")
      const ended = yield* clientOf({ a: "busy", b: "busy" }, { schedule: Schedule.recurs(2) })
      assert.strictEqual(yield* ended.call, "aba TemporarilyUnavailable")
    })
  )

  it.effect("never denies the effect of an attempt that begins as the time runs out", () =>
    Effect.gen(function* () {
      for (const timeout of [99, 100, 101]) {
        const { call } = yield* clientOf({ a: "busy", b: "frozen" }, { timeout })
        assert.oneOf(yield* call, ["a TemporarilyUnavailable", "a Timeout", "ab Timeout"])
      }
    })
  )

  it.effect("sends a call once if it has one URL", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* (yield* clientOf({ a: "busy" })).call, "a TemporarilyUnavailable")
    })
  )

  it.effect("gets past two machines that are off with its default timeout", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* (yield* clientOf({ a: "off", b: "off", c: "up" })).call, "abc ok")
    })
  )

  it.effect.each([
    ["http://ann:hunter2@a", "login"],
    ["https://hunter2@a", "login"],
    ["ann:hunter2@a", "http://"],
    ["http://ann:hunter2/@a", "http://"],
    ["localhost:8080", "http://"],
    ["ws://a", "http://"],
    ["http://a/?token=hunter2", "query"],
    ["http://a/?", "query"],
    ["http://a/#hunter2", "fragment"]
  ] as const)("refuses the URL in %j, and quotes no password", ([url, reason]) =>
    Effect.gen(function* () {
      const make = RpcClient.make(Counter, ["http://a/api/", url])
      const http = HttpClient.make(() => Effect.never)
      const cause = yield* Effect.flip(Effect.sandbox(Effect.provideService(make, HttpClient.HttpClient, http)))
      assert.match(Cause.pretty(cause), new RegExp(`URL number 2: .*${reason}`))
      assert.notInclude(inspect(cause, { depth: 9 }), "hunter2")
    })
  )

  it.effect("needs a URL", () =>
    Effect.gen(function* () {
      const cause = yield* Effect.flip(Effect.sandbox(clientOf({})))
      assert.include(Cause.pretty(cause), "at least one node")
    })
  )
})

describe("an idempotent call of RpcClient", () => {
  const isIdempotent = true

  it.effect.each([
    [{ a: "crashing", b: "up" }, "ab ok"],
    [{ a: "frozen", b: "busy", c: "up" }, "abc ok"],
    [{ a: "off", b: "frozen", c: "up" }, "abc ok"],
    [{ a: "slow" }, "aa ok"],
    [{ a: "crashing", b: "refusing" }, "ab PreconditionFailed"],
    [{ a: "custom", b: "up" }, "a CustomError"],
    [{ a: "old", b: "up" }, "a NotSupported"],
    [{ a: "crashing", b: "old" }, "ab Timeout"],
    [{ a: "frozen", b: "busy", c: "busy" }, "abc Timeout"],
    [{ a: "busy", b: "busy" }, "aba TemporarilyUnavailable"],
    [{ a: "crashing" }, "aaa Crash"]
  ] as const)("with three attempts has the nodes and the outcome %j", ([nodes, expected]) =>
    Effect.gen(function* () {
      const { call } = yield* clientOf({ ...nodes }, { isIdempotent, schedule: Schedule.recurs(2) })
      assert.strictEqual(yield* call, expected)
    })
  )

  it.effect("leaves a frozen node after three seconds, and begins the next call elsewhere", () =>
    Effect.gen(function* () {
      const { call } = yield* clientOf({ a: "frozen", b: "up" }, { isIdempotent, timeout: 3_200 })
      assert.deepStrictEqual([yield* call, yield* call], ["ab ok", "b ok"])
    })
  )

  it.effect("is not definite if its time runs out after a refusal that follows an unknown outcome", () =>
    Effect.gen(function* () {
      const { call } = yield* clientOf({ a: "crashing", b: "busy", c: "busy" }, { isIdempotent, timeout: 250 })
      assert.strictEqual(yield* call, "abc Timeout")
    })
  )
})
