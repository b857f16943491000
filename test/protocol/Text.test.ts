import { assert, describe, it } from "@effect/vitest"
import { Effect, Result, Schema } from "effect"
import { Init } from "../../src/protocol/Message.ts"
import { KeyValue } from "../../src/protocol/Services.ts"
import { excerpt, explain } from "../../src/protocol/Text.ts"
import { Broadcast, Counter, Echo, Kafka, Txn } from "../../src/protocol/WorkloadCalls.ts"

/** The explanation of a body that does not fit. */
const complaint = (schema: Schema.Codec<unknown, unknown>, body: unknown): string =>
  Result.match(Schema.decodeUnknownResult(schema)(body), {
    onSuccess: () => assert.fail(`was accepted: ${JSON.stringify(body)}`),
    onFailure: explain
  })

const complains = (schema: Schema.Codec<unknown, unknown>, body: unknown, place: string) => {
  const text = complaint(schema, body)
  assert.isTrue(text.startsWith(`${place}: `), `${JSON.stringify(body)}: ${text}`)
  assert.notInclude(text, "\n")
}

describe("explain", () => {
  it("names a missing key and a key of the wrong type", () => {
    complains(Echo.echo.request, { type: "echo" }, "echo")
    complains(Broadcast.topology.request, { topology: [] }, "topology")
    complains(Counter.add.request, { delta: "1" }, "delta")
    complains(Kafka.list_committed_offsets.request, { keys: ["a", 1] }, "keys[1]")
    complains(KeyValue.write.request, { key: 1 }, "value")
    complains(KeyValue.cas.request, { key: 1, from: 1, to: 2, create_if_not_exists: 1 }, "create_if_not_exists")
  })

  it("names the path inside a nested body", () => {
    complains(Broadcast.topology.request, { topology: { n1: ["n2"], n2: ["n1", ""] } }, "topology.n2[1]")
    complains(Kafka.poll.reply, { msgs: { k: [[0, "a"], [1]] } }, "msgs.k[1][1]")
  })

  it("names every invalid field if all errors are requested", () => {
    const problems = Result.match(
      Schema.decodeUnknownResult(KeyValue.cas.request, { errors: "all" })({ key: 1, create_if_not_exists: 1 }),
      { onSuccess: () => assert.fail("was accepted"), onFailure: explain }
    )
    assert.deepStrictEqual(
      problems.split("; ").map((problem) => problem.split(": ")[0]),
      ["from", "to", "create_if_not_exists"]
    )
  })

  it.effect.prop(
    "refuses a non-integer for an integer field",
    [Schema.Finite.check(Schema.makeFilter((n) => !Number.isSafeInteger(n)))],
    ([number]) =>
      Effect.sync(() => {
        complains(Counter.add.request, { delta: number }, "delta")
        complains(Kafka.send.reply, { offset: number }, "offset")
        complains(Kafka.poll.request, { offsets: { k: number } }, "offsets.k")
      })
  )

  it.effect.prop("refuses a negative offset", [Schema.Int.check(Schema.isLessThan(0))], ([offset]) =>
    Effect.sync(() => {
      complains(Kafka.send.reply, { offset }, "offset")
      complains(Kafka.poll.request, { offsets: { k: offset } }, "offsets.k")
      complains(Kafka.poll.reply, { msgs: { k: [[offset, "a"]] } }, "msgs.k[0][0]")
      complains(Kafka.commit_offsets.request, { offsets: { good: 0, bad: offset } }, "offsets.bad")
      complains(Kafka.list_committed_offsets.reply, { offsets: { k: offset } }, "offsets.k")
    })
  )

  it("refuses an invalid micro-operation, and names it", () => {
    const good = ["r", 1, null]
    for (const bad of [
      ["r", 1],
      ["r"],
      [],
      ["r", 1, 2],
      ["w", 1],
      ["w", 1, 2, 3],
      ["append", 1, 2],
      ["R", 1, null],
      [null, 1, null],
      { 0: "r", 1: 1, 2: null },
      "r 1",
      null
    ]) {
      const text = complaint(Txn.txn.request, { txn: [good, bad] })
      assert.isTrue(text.startsWith("txn[1]"), `${JSON.stringify(bad)}: ${text}`)
    }
    complains(Txn.txn.request, { txn: {} }, "txn")
  })

  it("accepts any JSON value as the key or value of a micro-operation", () => {
    const txn = [
      ["r", null, null],
      ["w", { a: 1 }, null],
      ["w", [1], "x"]
    ]
    assert.deepStrictEqual<unknown>(Schema.decodeUnknownSync(Txn.txn.request)({ txn }), { txn })
  })

  it("refuses an init whose node_id is not among its node_ids", () => {
    complains(Init.request, { node_id: "n1" }, "node_ids")
    complains(Init.request, { node_id: "", node_ids: ["n1"] }, "node_id")
    complains(Init.request, { node_id: "n1", node_ids: [] }, "node_ids[0]")
    assert.include(complaint(Init.request, { node_id: "n9", node_ids: ["n1"] }), "node_id")
  })
})

describe("excerpt", () => {
  it("shows the beginning and the length of an input", () => {
    assert.strictEqual(excerpt("x".repeat(200)), "x".repeat(200))
    assert.strictEqual(excerpt("x".repeat(201)), `${"x".repeat(200)}… (201 characters)`)
  })
})
