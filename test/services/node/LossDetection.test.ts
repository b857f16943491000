import { assert, describe, it } from "@effect/vitest"
import { Array, Clock, Context, Duration, Effect, Fiber, Layer, Schedule, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { type CallOptions, Node } from "../../../src/services/Node.ts"
import { decide, holdsBack, unknownReceiver, withReply } from "../../../src/services/node/LossDetection.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as Deprecated from "../../../src/deprecated/InheritedRetries.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"
import { atRate } from "../../support/services/load.ts"
import { pass, settle, withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestNode from "../../support/services/TestNode.ts"

const Ping = Rpc.make("ping", { request: { number: Schema.Int } })

/**
 * Makes ten idempotent calls at once to a peer that answers a request every 100 ms, in order. The first copy of the call
 * `lost` is lost. Returns the number and the time of each repetition.
 */
const repetitions = Effect.fnUntraced(function* ({ lost, options }: { lost?: number; options?: CallOptions }) {
  const copies: Array<readonly [number, number]> = []
  let busyUntil = 0
  const n0 = Effect.fnUntraced(function* ({ body }: { body: Record<string, unknown> }) {
    const now = yield* Clock.currentTimeMillis
    if (body["type"] !== "ping" || copies.push([body["number"] as number, now]) === lost) {
      return undefined
    }
    busyUntil = Math.max(busyUntil, now) + 100
    return yield* Effect.delay(Effect.succeed({ type: "ping_ok" }), busyUntil - now)
  })
  const { context } = yield* TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0 } })
  const call = (number: number) => Context.get(context, Node).call(Ping, NodeId.make("n0"), { number }, options)
  // Each request arrives before the next call begins, so the peer gets them in order, as over a link.
  const calls = yield* Effect.forEach(Array.range(1, 10), (number) =>
    Effect.tap(Effect.forkChild(call(number)), settle)
  ).pipe(Deprecated.idempotent, Effect.provideService(Policy.Resend, Schedule.spaced("270 millis")))
  yield* withTime(Fiber.joinAll(calls))
  return copies.slice(10).toSorted(([one, at], [other, otherAt]) => at - otherAt || one - other)
})

describe("a short call to a busy receiver", () => {
  it.effect("is repeated at every step of a schedule of its own", () =>
    Effect.map(repetitions({ options: { schedule: Schedule.spaced("850 millis") } }), (seen) =>
      assert.deepStrictEqual(seen, [
        [9, 850],
        [10, 850]
      ])
    )
  )

  it.effect("is repeated at every step of an inherited schedule, until its first transmission is answered", () =>
    Effect.map(repetitions({}), (seen) =>
      assert.deepStrictEqual(
        seen.filter(([number]) => number === 10).map(([, at]) => at),
        [270, 540, 810]
      )
    )
  )
})

describe("a call that holds back at a busy receiver", () => {
  const options = { hasLongReply: true }

  it.effect("is not repeated while the receiver is still answering earlier calls", () =>
    Effect.map(repetitions({ options }), (seen) => assert.deepStrictEqual(seen, []))
  )

  it.effect("is repeated once a later call has been answered", () =>
    Effect.map(repetitions({ lost: 4, options }), (seen) => assert.deepStrictEqual(seen.slice(0, 1), [[4, 540]]))
  )
})

const healedAt3s = () => Effect.map(Clock.currentTimeMillis, (now) => (now < 3_000 ? undefined : { type: "ping_ok" }))

describe("many short calls to a receiver that was cut off", () => {
  it.effect("are all answered within one step after the heal", () =>
    Effect.gen(function* () {
      const { context } = yield* TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0: healedAt3s } })
      const options = { schedule: Schedule.spaced("1 second") }
      const call = (number: number) =>
        Effect.delay(Context.get(context, Node).call(Ping, NodeId.make("n0"), { number }, options), 40 * number)
      yield* withTime(Effect.forEach(Array.range(0, 19), call, { concurrency: "unbounded" }))
      assert.isBelow(yield* Clock.currentTimeMillis, 4_000)
    })
  )
})

describe("the rule for lost messages", () => {
  const seen = { ...unknownReceiver, newestAnswered: 6, probes: 1 }
  const call = { firstLaterId: 8, steps: 0, probes: 1 }

  it.each([
    { since: "silence", receiver: seen, decision: "Probe" },
    { since: "a reply to an earlier call", receiver: withReply(seen, 7, 1), decision: "Probe" },
    { since: "a reply to a later call", receiver: withReply(seen, 8, 0), decision: "Send" },
    { since: "the probe of another call", receiver: { ...seen, probes: 2 }, decision: "Wait" }
  ])("decides $decision after $since", ({ decision, receiver }) => {
    assert.strictEqual(decide(call, receiver)[0], decision)
  })

  it.each([
    { lateSteps: [], bound: 16_384 },
    { lateSteps: [1, 2], bound: 4_096 },
    { lateSteps: [1, undefined], bound: 8_192 },
    { lateSteps: [9, 0], bound: 16_384 }
  ])("holds back past $bound characters after replies that were late by $lateSteps", ({ bound, lateSteps }) => {
    const receiver = lateSteps.reduce((before, steps) => withReply(before, 1, steps), unknownReceiver)
    // The quotation marks count too.
    assert.isFalse(holdsBack(defaultLimits, "x".repeat(bound - 2), receiver))
    assert.isTrue(holdsBack(defaultLimits, "x".repeat(bound - 1), receiver))
  })
})

describe("a call with a schedule", () => {
  const Long = Rpc.make("long", { request: { text: Schema.String } })
  const schedule = Schedule.spaced("500 millis")

  /** A cluster in which a client's request to n0 makes it call n1. The handler is slow for requests of even length. */
  const start = Effect.fnUntraced(function* (handlerMillis: number, speed?: number) {
    const layer = Layer.merge(
      Node.serve(Long, ({ text }) => Effect.as(Effect.sleep(text.length % 2 === 0 ? handlerMillis : 0), {})),
      Node.serve(Ping, ({ number }) =>
        Node.use((node) => node.call(Long, NodeId.make("n1"), { text: "x".repeat(number) }, { schedule }))
      )
    )
    const cluster = yield* TestCluster.start(layer, { ...(speed && { speed }) })
    return { cluster, transmissions: () => cluster.sent.filter(({ body }) => body.type === "long").length }
  })

  /** Makes calls at once to a peer that answers only its last expected request. Returns the times of the requests. */
  const timesOfRequests = Effect.fnUntraced(function* (length: number, calls: number, expected: number) {
    const times: Array<number> = []
    const n0 = Effect.fnUntraced(function* ({ body }: { body: { type: string } }) {
      return body.type === "long" && times.push(yield* Clock.currentTimeMillis) === expected
        ? { type: "long_ok" }
        : undefined
    })
    const { context } = yield* TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0 } })
    const call = Context.get(context, Node).call(Long, NodeId.make("n0"), { text: "x".repeat(length) }, { schedule })
    yield* withTime(Effect.raceAll(Array.replicate(call, calls)), "1 minute")
    return times
  })

  it.effect.each([1, 5])("sends 5,000 characters at every step to a peer that ignores probes, in %i calls", (calls) =>
    Effect.map(timesOfRequests(5_000, calls, 20 * calls), (times) =>
      assert.deepStrictEqual(
        times,
        Array.range(0, 19).flatMap((step) => Array.replicate(500 * step, calls))
      )
    )
  )

  it.effect("sends a long request again in the end if its receiver ignores probes", () =>
    Effect.map(timesOfRequests(30_000, 1, 3), (times) => assert.deepStrictEqual(times, [0, 8_500, 25_000]))
  )

  it.effect("sends a long request once while it crosses a slow link for three seconds", () =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(0, 10_000)
      yield* cluster.call("n0", Ping, { number: 30_000 })
      assert.strictEqual(transmissions(), 1)
    })
  )

  it.effect("sends a long request once while its handler takes three seconds", () =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(3_000)
      yield* cluster.call("n0", Ping, { number: 30_000 })
      assert.strictEqual(transmissions(), 1)
    })
  )

  it.effect.each(["long", "long_ok"])("sends a long request again at its second step if the first %s is lost", (type) =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(0)
      yield* cluster.lose(({ body }) => body.type === type && transmissions() === 1)
      const [took] = yield* Effect.timed(cluster.call("n0", Ping, { number: 30_000 }))
      assert.strictEqual(transmissions(), 2)
      assert.isBelow(Duration.toMillis(took), 1_000)
    })
  )

  it.effect.each([300, 30_000])("resends %i lost characters while another call's handler is slow", (length) =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(20_000)
      yield* Effect.forkChild(cluster.node("n0").call(Ping, { number: length }))
      yield* pass("150 millis")
      yield* cluster.lose(({ body }) => body.type === "long" && transmissions() === 2)
      const [took] = yield* Effect.timed(cluster.call("n0", Ping, { number: length + 1 }))
      assert.isAtMost(Duration.toMillis(took), 1_000)
    })
  )

  it.effect("recovers from a stall, although many short calls could flood the link with retransmissions", () =>
    Effect.gen(function* () {
      // The link carries twice the load.
      const { cluster } = yield* start(0, 2 * 20 * 200)
      const call = Effect.forkDetach(cluster.node("n0").ask({ type: "ping", number: 100 }))
      yield* cluster.cut("n0", "n1")
      yield* atRate(40, "50 millis", () => call)
      yield* cluster.heal
      yield* atRate(300, "50 millis", () => call)
      const [took] = yield* Effect.timed(cluster.call("n0", Ping, { number: 100 }))
      assert.isBelow(Duration.toMillis(took), 500)
    })
  )
})
