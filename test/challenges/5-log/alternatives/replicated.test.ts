import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/5-log/alternatives/replicated.ts"
import type { TestBody } from "../../../../src/services/transport/TestTransport.ts"
import { askWithTime } from "../../../support/services/askWithTime.ts"
import { isError } from "../../../support/services/replies.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestNode from "../../../support/services/TestNode.ts"
import { keyOf } from "../../../support/challenges/5-log/keyOf.ts"

const nodeIds = ["n0", "n1"]
const key = keyOf("n0", nodeIds)

/** Sends a record to n1, while the owner n0 answers each forwarded send with the next of `replies`. */
const sendWithOwner = Effect.fnUntraced(function* (replies: ReadonlyArray<TestBody>) {
  const ids: Array<unknown> = []
  const node = yield* TestNode.start(layer, {
    nodeIds,
    peers: {
      n0: ({ body }) =>
        Effect.sync(() => (body.type === "forward_send" ? replies[ids.push(body["name"]) - 1] : undefined))
    }
  })
  return { ids, reply: yield* askWithTime(node, { type: "send", key, msg: 1 }, "4 seconds") }
})

const notYet = { type: "error", code: 11, text: "not yet" }

describe("a send to a node that does not own the log", () => {
  it.effect("is forwarded once, and fails with an indefinite error if the owner is silent", () =>
    Effect.gen(function* () {
      const { ids, reply } = yield* sendWithOwner([])
      isError(reply, 0, /forward_send from n0/)
      assert.lengthOf(ids, 1)
    })
  )

  it.effect("is forwarded again with the same id if the owner is temporarily unavailable", () =>
    Effect.gen(function* () {
      const { ids, reply } = yield* sendWithOwner([notYet, { type: "forward_send_ok", offset: 5 }])
      assert.strictEqual(reply.offset, 5)
      assert.deepStrictEqual(ids, [ids[0], ids[0]])
    })
  )

  it.effect("fails with an indefinite error if the owner keeps refusing, since it may accept a late copy", () =>
    Effect.map(sendWithOwner(Array.replicate(notYet, 10)), ({ reply }) => isError(reply, 0, "not yet"))
  )
})

describe("the owner of a replicated log", () => {
  it.effect("accepts a forwarded send that it refused while it started", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      const forward = { type: "forward_send", key, msg: 1, name: "a send" }
      yield* cluster.cut("n0", "n1")
      yield* cluster.restart("n0")
      isError(yield* cluster.askAs("n1", "n0", forward), 11, "just started")
      yield* cluster.heal
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual((yield* cluster.askAs("n1", "n0", forward)).type, "forward_send_ok")
    })
  )
})
