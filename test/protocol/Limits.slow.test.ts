import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import * as Limits from "../../src/protocol/Limits.ts"
import * as Line from "../../src/protocol/Line.ts"
import type { Body, Message } from "../../src/protocol/Message.ts"
import { ClientKeyValue } from "../../src/protocol/Services.ts"
import { Broadcast, Echo, GrowOnlySet, Kafka, ListAppend, Txn } from "../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../src/services/Node.ts"
import { isError } from "../support/services/replies.ts"
import * as TestNode from "../support/services/TestNode.ts"
import { request } from "../support/services/TestStdio.ts"

const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels)

const acknowledging = Node.serve(Broadcast.broadcast, () => Effect.succeed({}))

/** The envelope that a `TestNode` puts around the text of a body: four values, with the body itself. */
const envelope = { characters: `{"src":"c1","dest":"n1","body":}`.length, values: 4 }

const broadcast = (message: string) => `{"type":"broadcast","message":${message}}`

describe("a client's request", () => {
  it.effect.each([
    [Echo.echo, `"echo":$`],
    [Broadcast.broadcast, `"message":$`],
    [GrowOnlySet.add, `"element":$`],
    [Kafka.send, `"key":"k","msg":$`],
    [Txn.txn, `"txn":[["w",1,$]]`],
    [Txn.txn, `"txn":[["r",$,null]]`],
    [ListAppend.txn, `"txn":[["append",1,$]]`],
    [ClientKeyValue.read, `"key":$`],
    [ClientKeyValue.write, `"key":1,"value":$`],
    [ClientKeyValue.cas, `"key":1,"from":1,"to":$`]
  ] as const)("may have a value of the maximum depth, and no deeper one: %#", ([rpc, fields]) =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Node.serve({ ...rpc, reply: Broadcast.broadcast.reply }, () => Effect.succeed({}))
      )
      const ask = (levels: number) => node.ask(`{"type":"${rpc.type}",${fields.replace("$", nested(levels))}}`)
      assert.strictEqual((yield* ask(Limits.maxValueDepth)).type, rpc.replyType)
      isError(yield* ask(Limits.maxValueDepth + 1), 12, "at most 1000 levels")
    })
  )

  it.effect.each([Txn.txn, ListAppend.txn])("may have the maximum number of operations, and no more: %#", (rpc) =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(Node.serve(rpc, () => Effect.succeed({ txn: [] })))
      const ask = (count: number) => node.ask(`{"type":"txn","txn":[${`["r",1,null],`.repeat(count).slice(0, -1)}]}`)
      assert.strictEqual((yield* ask(Limits.maxOperations)).type, "txn_ok")
      isError(yield* ask(Limits.maxOperations + 1), 12, "at most 100000 operations")
      isError(yield* ask(Limits.maxRequestValues / 4), 12, "^the request is larger than 1000000 values$")
    })
  )

  it.effect("may have the maximum number of values, and no more", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(acknowledging)
      // The type and the list are two further values.
      const ask = (values: number) => node.ask(broadcast(`[${"1,".repeat(values - envelope.values - 3)}1]`))
      assert.strictEqual((yield* ask(Limits.maxRequestValues)).type, "broadcast_ok")
      isError(yield* ask(Limits.maxRequestValues + 1), 12, "^the request is larger than 1000000 values$")
    })
  )

  it.effect("may have the maximum length, and no more", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(acknowledging)
      const ask = (length: number) =>
        node.ask(broadcast(`"${"x".repeat(length - envelope.characters - broadcast('""').length)}"`))
      assert.strictEqual((yield* ask(Limits.maxRequestLength)).type, "broadcast_ok")
      isError(yield* ask(Limits.maxRequestLength + 1), 12, "^the request is longer than 32 Mi characters$")
    })
  )

  it.effect("is refused without being parsed if it is far too deep, even beside a long integer", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(acknowledging)
      const ask = (levels: number) => node.ask(broadcast(`[9007199254740993,${nested(levels - 1)}]`))
      isError(yield* ask(Limits.maxJsonDepth), 12, "at most 1000 levels$")
      isError(yield* ask(Limits.maxJsonDepth + 1), 12, "^the request is nested deeper than 1000 levels$")
      isError(yield* ask(100_000), 12, "^the request is nested deeper than 1000 levels$")
    })
  )
})

describe("a peer's message", () => {
  it.effect("may be larger than a client's request", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(acknowledging)
      const reply = yield* node.request("n2", "n1", broadcast(`[${"1,".repeat(Limits.maxRequestValues)}1]`))
      assert.strictEqual(reply.type, "broadcast_ok")
    })
  )
})

const ofLength = (length: number): Message => request(1, "x".repeat(length - JSON.stringify(request(1)).length))

describe("a reply", () => {
  it("may be as long as a line, and no longer", () => {
    assert.isTrue(Result.isSuccess(Line.encodeMessage(ofLength(Limits.maxLineLength))))
    assert.isTrue(Result.isFailure(Line.encodeMessage(ofLength(Limits.maxLineLength + 1))))
  })

  it.effect("that repeats a long value past the limit becomes an indefinite error, and the node goes on", () =>
    Effect.gen(function* () {
      const value = "x".repeat(1 << 20)
      const node = yield* TestNode.start(
        Node.serve(Txn.txn, ({ txn }) => Effect.succeed({ txn: txn.map(([, key]) => ["r", key, value] as const) }))
      )
      const read = (count: number): Effect.Effect<Body> =>
        node.ask({ type: "txn", txn: Array.from({ length: count }, () => ["r", 1, null]) })
      isError(yield* read(1_000), 13, "longer than 64 Mi characters")
      assert.strictEqual((yield* read(1)).type, "txn_ok")
    })
  )
})
