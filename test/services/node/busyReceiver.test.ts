import { assert, describe, it } from "@effect/vitest"
import { Array, Clock, Context, Effect, Fiber, Schedule, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { type CallOptions, Node } from "../../../src/services/Node.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { settle, withTime } from "../../support/services/settle.ts"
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
  ).pipe(Policy.idempotent, Effect.provideService(Policy.Resend, Schedule.spaced("270 millis")))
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

  it.effect("is repeated at every step of a schedule of its own", () =>
    Effect.map(repetitions({ options: { schedule: Schedule.spaced("850 millis") } }), (seen) =>
      assert.deepStrictEqual(seen, [
        [9, 850],
        [10, 850]
      ])
    )
  )
})
