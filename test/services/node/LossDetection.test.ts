import { assert, describe, it } from "@effect/vitest"
import { Array, Clock, Context, Duration, Effect, Fiber, Layer, Schedule, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { type CallOptions, Node } from "../../../src/services/Node.ts"
import { decide, unknownReceiver, withReply } from "../../../src/services/node/LossDetection.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as Deprecated from "../../../src/deprecated/InheritedRetries.ts"
import { settle, withTime } from "../../support/services/settle.ts"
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
    if (copies.push([body["number"] as number, now]) === lost) {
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

describe("an idempotent call to a busy receiver", () => {
  it.effect("is not repeated while the receiver is still answering earlier calls", () =>
    Effect.map(repetitions({}), (seen) => assert.deepStrictEqual(seen, []))
  )

  it.effect("is repeated once a later call has been answered", () =>
    Effect.map(repetitions({ lost: 4 }), (seen) => assert.deepStrictEqual(seen.slice(0, 1), [[4, 540]]))
  )

  it.effect("is repeated once the replies have stopped for a whole step", () =>
    Effect.map(repetitions({ lost: 10 }), (seen) => assert.deepStrictEqual(seen, [[10, 1_350]]))
  )

  it.effect("follows the same rule under a schedule of its own", () =>
    Effect.gen(function* () {
      const options = { schedule: Schedule.spaced("850 millis") }
      assert.deepStrictEqual(yield* repetitions({ options }), [])
    })
  )

  it.effect("is repeated under a schedule of its own once a later call has been answered", () =>
    Effect.map(repetitions({ lost: 4, options: { schedule: Schedule.spaced("850 millis") } }), (seen) =>
      assert.deepStrictEqual(seen, [[4, 850]])
    )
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
  const seen = { ...unknownReceiver, replies: 3, newestAnswered: 6, probes: 1 }
  const call = { transmission: 20, firstLaterId: 8, looks: 0, seen }

  it.each([
    { isLong: false, since: "silence", receiver: seen, decision: "Send" },
    { isLong: false, since: "a reply to an earlier call", receiver: withReply(seen, 5), decision: "Wait" },
    { isLong: false, since: "a reply to a later call", receiver: withReply(seen, 8), decision: "Send" },
    { isLong: false, since: "a reply to a later transmission", receiver: withReply(seen, 5, 21), decision: "Send" },
    { isLong: true, since: "a reply to a later transmission", receiver: withReply(seen, 5, 21), decision: "Probe" },
    { isLong: true, since: "silence", receiver: seen, decision: "Probe" },
    { isLong: true, since: "a reply to an earlier call", receiver: withReply(seen, 5), decision: "Probe" },
    { isLong: true, since: "a reply to a later call", receiver: withReply(seen, 8), decision: "Send" },
    { isLong: true, since: "the probe of another call", receiver: { ...seen, probes: 2 }, decision: "Wait" }
  ])("decides $decision after $since, if isLong is $isLong", ({ decision, isLong, receiver }) => {
    assert.strictEqual(decide(call, receiver, isLong)[0], decision)
  })
})

describe("a long call with a schedule", () => {
  const Long = Rpc.make("long", { request: { text: Schema.String } })
  const schedule = Schedule.spaced("500 millis")

  /** A cluster in which a client's request to n0 makes it call n1, whose handler takes this long. */
  const start = Effect.fnUntraced(function* (handlerMillis: number, speed?: number) {
    const layer = Layer.merge(
      Node.serve(Long, () => Effect.as(Effect.sleep(handlerMillis), {})),
      Node.serve(Ping, ({ number }) =>
        Node.use((node) => node.call(Long, NodeId.make("n1"), { text: "x".repeat(number) }, { schedule }))
      )
    )
    const cluster = yield* TestCluster.start(layer, { ...(speed && { speed }) })
    return { cluster, transmissions: () => cluster.sent.filter(({ body }) => body.type === "long").length }
  })

  it.effect("is sent once while it crosses a slow link for three seconds", () =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(0, 1_000)
      yield* cluster.call("n0", Ping, { number: 3_000 })
      assert.strictEqual(transmissions(), 1)
    })
  )

  it.effect("is sent once while its handler takes three seconds", () =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(3_000)
      yield* cluster.call("n0", Ping, { number: 3_000 })
      assert.strictEqual(transmissions(), 1)
    })
  )

  it.effect.each(["long", "long_ok"])("is sent again at its first look if the first %s is lost", (type) =>
    Effect.gen(function* () {
      const { cluster, transmissions } = yield* start(0)
      yield* cluster.lose(({ body }) => body.type === type && transmissions() === 1)
      const [took] = yield* Effect.timed(cluster.call("n0", Ping, { number: 3_000 }))
      assert.strictEqual(transmissions(), 2)
      assert.isBelow(Duration.toMillis(took), 1_000)
    })
  )

  it.effect("is sent again in the end if its receiver ignores probes", () =>
    Effect.gen(function* () {
      const times: Array<number> = []
      const n0 = Effect.fnUntraced(function* ({ body }: { body: { type: string } }) {
        return body.type === "long" && times.push(yield* Clock.currentTimeMillis) === 3
          ? { type: "long_ok" }
          : undefined
      })
      const { context } = yield* TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0 } })
      const call = Context.get(context, Node).call(Long, NodeId.make("n0"), { text: "x".repeat(3_000) }, { schedule })
      yield* withTime(call, "1 minute")
      assert.deepStrictEqual(times, [0, 8_500, 25_000])
    })
  )
})
