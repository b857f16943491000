import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Journal } from "../../record/Journal.ts"
import { isWaiting } from "../../record/Trace.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as broadcastNode from "../../testbed/reference/broadcast.ts"
import { run } from "../support/run/testRuns.ts"

const quiet = { nodeCount: 3, timeLimit: "2 seconds", recovery: "10 seconds", silence: "1 second" } as const

/** Nodes that send each value to their peers only once, at once or after a delay. */
const telling = (delay: "0 seconds" | "3 seconds") =>
  broadcastNode.make({
    alter: (replica) => ({
      ...replica,
      broadcast: (value) => Effect.asVoid(Effect.forkDetach(Effect.delay(replica.broadcast(value), delay)))
    }),
    repeat: () => Effect.void
  })

const recoveryOf = (node: typeof broadcastNode.layer, settings: Parameters<typeof run>[2] = quiet) =>
  Effect.map(run(node, workloads.broadcast, settings), ({ recoveryMillis }) => recoveryMillis ?? Number.NaN)

/** Messages that all arrive, from the names of both ends and a body. */
const journal = (...messages: ReadonlyArray<readonly [src: string, dest: string, body: object]>): Journal =>
  messages.flatMap(([src, dest, body], id) =>
    (["send", "recv"] as const).map((event) => ({
      timeNanos: id,
      event,
      message: { id, src: NodeId.make(src), dest: NodeId.make(dest), body: { type: "news", ...body } },
      size: 1
    }))
  )

const request = (msg_id: number, value = 7) => ({ msg_id: MessageId.make(msg_id), value })
const reply = (in_reply_to: number) => ({ type: "news_ok", in_reply_to: MessageId.make(in_reply_to) })

describe("the recovery period before the final operations", () => {
  it.effect("ends when servers have been silent for a second", () =>
    Effect.gen(function* () {
      const millis = yield* recoveryOf(telling("0 seconds"))
      assert.isAtLeast(millis, 1000)
      assert.isBelow(millis, 1100)
    })
  )

  it.effect("ends after three silent seconds if messages may have been lost, because nodes notice losses late", () =>
    Effect.gen(function* () {
      const millis = yield* recoveryOf(telling("0 seconds"), { ...quiet, nemesis: ["partition"] })
      assert.isAtLeast(millis, 3000)
      assert.isBelow(millis, 3100)
    })
  )

  it.effect("continues until every node has forwarded its latest value", () =>
    Effect.gen(function* () {
      const millis = yield* recoveryOf(telling("3 seconds"))
      assert.isAbove(millis, 3000)
      assert.isBelow(millis, 5000)
    })
  )

  it.effect("lasts as long as Maelstrom's if nodes never fall silent", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* recoveryOf(broadcastNode.layer), 10_000)
    })
  )

  it.effect("lasts for the configured time", () =>
    Effect.gen(function* () {
      const { silence: _, ...settings } = quiet
      assert.strictEqual(yield* recoveryOf(telling("0 seconds"), { ...settings, recovery: "4 seconds" }), 4000)
    })
  )
})

describe("a node that may resend a request", () => {
  it("is a node that got no reply", () => {
    assert.isTrue(isWaiting(journal(["n0", "n1", request(1)])))
    assert.isTrue(isWaiting(journal(["n0", "n1", request(1)], ["n2", "n0", reply(1)])))
    assert.isFalse(isWaiting(journal(["n0", "n1", request(1)], ["n1", "n0", reply(1)])))
  })

  it("is not a node whose retry was answered", () => {
    const again = journal(["n0", "n1", request(1)], ["n0", "n1", request(2)], ["n1", "n0", reply(2)])
    assert.isFalse(isWaiting(again))
    assert.isTrue(isWaiting([...again, ...journal(["n0", "n1", request(3, 8)])]))
  })

  it("is never a client", () => {
    assert.isFalse(isWaiting(journal(["c1", "n1", request(1)])))
  })

  it.each(["4611686018427387905", "1.0"])("is found by the exact msg_id %s", (text) => {
    const id = JSON.rawJSON(text) as never
    const asked = { ...request(1), msg_id: id }
    assert.isTrue(isWaiting(journal(["n0", "n1", asked], ["n1", "n0", reply(1)])))
    assert.isFalse(isWaiting(journal(["n0", "n1", asked], ["n1", "n0", { ...reply(1), in_reply_to: id }])))
  })
})
