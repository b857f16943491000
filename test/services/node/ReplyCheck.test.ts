import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Schema } from "effect"
import { Node, OneWay, Rpc, RpcError, Rpcs, TestNode } from "../../../src/index.ts"
import { warnings } from "../../support/warnings.ts"

const mebi = "x".repeat(2 ** 20)

const abort = new RpcError.Abort({ text: "expired" })

/** Asks two handlers that do this work twice each, and returns the fields of the replies and the warnings. */
const outcomeOf = Effect.fnUntraced(function* (work, reply = {}) {
  const printed = yield* warnings
  const calls = Rpcs.make(Rpc.make("put", { reply }), Rpc.make("drop", { reply }))
  const node = yield* TestNode.start(calls.toLayer({ put: () => work, drop: () => work }), { strict: true })
  const replies = yield* Effect.forEach(["put", "drop", "put", "drop"], (type) => node.ask({ type }))
  return { fields: replies.map(({ in_reply_to: _id, type: _type, ...fields }) => fields), printed: printed.flat() }
})

describe("a handler", () => {
  it.effect.each([
    { result: "an error", work: Effect.succeed(abort), advice: "an error: fail with `yield*`" },
    { result: "a failed Exit", work: Effect.exit(abort), advice: "an error: fail with `yield*`" },
    { result: "an effect", work: Effect.succeed(Effect.yieldNow), advice: "an effect: run it with `yield*`" },
    { result: "a fiber", work: Effect.forkDetach(Effect.void), advice: "a fiber: wait with `Fiber.join`" },
    { result: "a promise", work: Effect.succeed(Promise.resolve()), advice: "a promise: wait with `Effect.promise`" }
  ])("that returns $result replies without fields, and warns once", ({ advice, work }) =>
    Effect.map(outcomeOf(work), (outcome) =>
      assert.deepStrictEqual(outcome, {
        fields: [{}, {}, {}, {}],
        printed: ["put", "drop"].map(
          (type) => `The handler of ${type} replied ok, but returned ${advice}, or else return {}`
        )
      })
    )
  )

  it.effect("may end in the Exit of a success", () =>
    Effect.map(outcomeOf(Effect.exit(Effect.void)), ({ printed }) => assert.isEmpty(printed))
  )

  it.effect.each([
    { result: { name: "ann", secret: "pw" }, reply: {}, sent: {} },
    { result: { name: "ann", secret: "pw" }, reply: { name: Schema.String }, sent: { name: "ann" } },
    { result: { secret: "pw" }, reply: { name: Schema.optionalKey(Schema.String) }, sent: {} },
    { result: Option.some({ secret: "pw" }), reply: {}, sent: {} },
    { result: Exit.succeed({ secret: "pw" }), reply: {}, sent: {} },
    { result: { secrets: Array.from({ length: 100 }, () => mebi) }, reply: {}, sent: {} }
  ])("replies with only the declared fields of its result, case %#", ({ reply, result, sent }) =>
    Effect.map(outcomeOf(Effect.succeed(result), reply), (outcome) =>
      assert.deepStrictEqual(outcome, { fields: [sent, sent, sent, sent], printed: [] })
    )
  )

  it.effect("passes only the declared fields on to a peer", () =>
    Effect.gen(function* () {
      const [Touch, Touched] = [Rpc.make("touch"), OneWay.make("touched", {})]
      const passOn = Node.serve(Touch, (request) =>
        Node.use((node) => Effect.andThen(node.send(Touched, "n1", request), node.call(Touch, "n1", request)))
      )
      const peers = { n1: () => Effect.succeed({ type: "touch_ok", secret: "of n1" }) }
      const node = yield* TestNode.start(passOn, { nodeIds: ["n0", "n1"], peers })
      assert.strictEqual((yield* node.ask({ type: "touch", secret: "of c1" })).type, "touch_ok")
      assert.includeMembers(
        node.sent.map(({ body }) => body.type),
        ["touched", "touch", "touch_ok"]
      )
      assert.notInclude(JSON.stringify(node.sent), "secret")
    })
  )

  it.effect("may take the declared fields of its reply from an error", () =>
    Effect.map(outcomeOf(Effect.succeed(abort), { text: Schema.String }), ({ fields, printed }) =>
      assert.deepStrictEqual([fields[0], printed], [{ text: "expired" }, []])
    )
  )
})
