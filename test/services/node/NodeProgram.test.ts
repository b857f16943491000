import { assert, describe, it } from "@effect/vitest"
import { Cause, Deferred, Duration, Effect, Exit, Fiber, Layer, Option } from "effect"
import { TestClock } from "effect/testing"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { Timestamp } from "../../../src/protocol/Services.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Abort } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"
import * as Lifecycle from "../../../src/services/node/Lifecycle.ts"
import { answers, isError } from "../../support/services/replies.ts"
import { echo, slow } from "../../support/services/testChallenges.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import { settle } from "../../support/services/settle.ts"

describe("NodeProgram", () => {
  describe("before init", () => {
    it.effect("refuses requests with TemporarilyUnavailable", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(echo)
        isError(yield* node.ask({ type: "echo", echo: 1 }), 11, "not initialised")
        assert.strictEqual((yield* node.init).type, "init_ok")
        assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { type: "echo_ok", echo: 1 })
      })
    )

    it.effect("refuses an invalid init, names the field, and accepts the next init", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(echo)
        isError(yield* node.ask({ type: "init", node_id: "n1" }), 12, /^node_ids: /)
        isError(yield* node.ask({ type: "init", node_id: 1, node_ids: ["n1"] }), 12, /^node_id: /)
        isError(yield* node.ask({ type: "init", node_id: "n9", node_ids: ["n1"] }), 12, "node_id")
        assert.strictEqual((yield* node.init).type, "init_ok")
      })
    )

    it.effect("exits when its input ends", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(echo)
        yield* node.end
        yield* Fiber.join(node.program)
        assert.deepStrictEqual(node.sent, [])
      })
    )
  })

  describe("init", () => {
    it.effect("is answered once, from the node that it names", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(echo, { id: "n2", nodeIds: ["n1", "n2"] })
        yield* node.deliver("c3", "n2", { type: "init", msg_id: 8, node_id: "n2", node_ids: ["n1", "n2"] })
        assert.deepStrictEqual<unknown>(yield* node.take, {
          src: "n2",
          dest: "c3",
          body: { type: "init_ok", in_reply_to: 8 }
        })
      })
    )

    it.effect("is refused the second time, and the node keeps its id", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(echo)
        isError(yield* node.ask({ type: "init", node_id: "n2", node_ids: ["n2"] }), 22, "n1")
        isError(yield* node.init, 22, "n1")
        assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { echo: 1 })
      })
    )

    it.effect("is refused the second time, even while the first init is in progress", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(Layer.effectDiscard(Effect.sleep("1 second")))
        const first = yield* Effect.forkChild(node.init, { startImmediately: true })
        yield* settle
        isError(yield* node.init, 22, "n1")
        yield* TestClock.adjust("1 second")
        assert.strictEqual((yield* Fiber.join(first)).type, "init_ok")
      })
    )

    it.effect("holds requests until the challenge is built, and then answers them in order", () =>
      Effect.gen(function* () {
        const ready = yield* Deferred.make<void>()
        const node = yield* TestNode.run(Layer.merge(echo, Layer.effectDiscard(Deferred.await(ready))))
        yield* node.deliver("c1", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })
        for (const id of [2, 3, 4]) {
          yield* node.deliver("c1", "n1", { type: "echo", msg_id: id, echo: id })
        }
        yield* settle
        assert.deepStrictEqual(node.sent, [])

        yield* Deferred.succeed(ready, undefined)
        yield* node.ask({ type: "echo", echo: "last" })
        assert.deepStrictEqual<unknown>(answers(node, 1, 2, 3, 4), [
          { type: "init_ok", in_reply_to: 1 },
          { type: "echo_ok", in_reply_to: 2, echo: 2 },
          { type: "echo_ok", in_reply_to: 3, echo: 3 },
          { type: "echo_ok", in_reply_to: 4, echo: 4 }
        ])
      })
    )

    it.effect("lets no request overtake the held requests, even if Effect preempts the fiber that answers them", () =>
      Effect.gen(function* () {
        const ready = yield* Deferred.make<void>()
        const node = yield* TestNode.run(Layer.merge(echo, Layer.effectDiscard(Deferred.await(ready))))
        yield* node.deliver("c1", "n1", { type: "init", msg_id: 0, node_id: "n1", node_ids: ["n1"] })
        // Effect preempts a fiber after 2,048 operations.
        const held = 5000
        const deliver = (id: number) => node.deliver("c1", "n1", { type: "echo", msg_id: id, echo: id })
        for (let id = 1; id <= held; id++) {
          yield* deliver(id)
        }
        yield* settle

        yield* Deferred.succeed(ready, undefined)
        yield* Effect.repeat(Effect.yieldNow, { until: () => node.sent.length > 0 })
        yield* deliver(held + 1)
        yield* Effect.repeat(Effect.yieldNow, { until: () => node.sent.length === held + 2 })
        assert.strictEqual(node.sent.at(-1)!.body.in_reply_to, held + 1)
      })
    )

    it.effect("lets the challenge call other nodes while it is being built", () =>
      Effect.gen(function* () {
        const challenge = Layer.unwrap(
          Effect.gen(function* () {
            const node = yield* Node
            const { ts } = yield* node.call(Timestamp, NodeId.make("lin-tso"), {})
            return Node.serve(Echo.echo, ({ echo }) => Effect.succeed({ echo: [ts, echo] }))
          })
        )
        const node = yield* TestNode.start(challenge, {
          peers: { "lin-tso": () => Effect.succeed({ type: "ts_ok", ts: 42 }) }
        })
        assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { echo: [42, 1] })
      })
    )

    it.effect("is answered with the challenge's error if building fails, and the program fails with that error", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(Layer.effectDiscard(Effect.fail(new Abort({ text: "no room for this node" }))))
        isError(yield* node.init, 14, "no room for this node")
        const exit = yield* Fiber.await(node.program)
        assert.strictEqual(Option.getOrThrow(Exit.findErrorOption(exit))._tag, "Abort")
      })
    )

    it.effect("refuses later requests with the reason if building fails, until its time for that is over", () =>
      Effect.gen(function* () {
        const settings = Layer.succeed(Lifecycle.OnFailedStart, (_, refuse) =>
          Effect.andThen(refuse, Effect.sleep(Duration.seconds(1)))
        )
        const node = yield* TestNode.run(Layer.effectDiscard(new Abort({ text: "no disk" })), { settings })
        isError(yield* node.init, 14, "no disk")
        isError(yield* node.ask({ type: "echo", echo: 1 }), 14, "no disk")
        yield* TestClock.adjust("1 second")
        assert.strictEqual((yield* Effect.flip(Fiber.join(node.program)))._tag, "Abort")
      })
    )

    it.effect("fails the program even if the input ends before building the challenge fails", () =>
      Effect.gen(function* () {
        const late = Effect.andThen(Effect.sleep(10), new Abort({ text: "no room for this node" }))
        const node = yield* TestNode.run(Layer.effectDiscard(late))
        yield* node.deliver("c1", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })
        yield* node.end
        yield* settle
        yield* TestClock.adjust("1 second")
        const exit = yield* Fiber.await(node.program)
        assert.strictEqual(Option.getOrThrow(Exit.findErrorOption(exit))._tag, "Abort")
      })
    )

    it.effect("is answered with Crash if building the challenge dies, and the program dies too", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(Layer.effectDiscard(Effect.die(new Error("a bug"))))
        isError(yield* node.init, 13, "a bug")
        const exit = yield* Fiber.await(node.program)
        assert.isTrue(Exit.hasDies(exit))
      })
    )

    it.effect("answers all waiting requests if it fails", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(
          Layer.merge(echo, Layer.effectDiscard(Effect.andThen(Effect.sleep(10), new Abort({ text: "in vain" }))))
        )
        yield* node.deliver("c1", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })
        yield* node.deliver("c1", "n1", { type: "echo", msg_id: 2, echo: 2 })
        yield* settle
        yield* TestClock.adjust(10)
        yield* TestClock.adjust("1 second")
        assert.isTrue(Exit.isFailure(yield* Fiber.await(node.program)))
        assert.deepStrictEqual(
          answers(node, 1, 2).map(({ type, in_reply_to }) => [type, in_reply_to as number]),
          [
            ["error", 1],
            ["error", 2]
          ]
        )
      })
    )
  })

  describe("shutdown", () => {
    it.effect("at the end of input gives requests a grace period, and answers unfinished requests with Crash", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(slow, {
          settings: Layer.succeed(Lifecycle.ShutdownGrace, Duration.millis(50))
        })
        yield* node.deliver("c1", "n1", { type: "slow", msg_id: 1, millis: 49 })
        yield* node.deliver("c1", "n1", { type: "slow", msg_id: 2, millis: 51 })
        yield* node.end
        yield* settle
        yield* TestClock.adjust(49)
        yield* settle
        assert.deepStrictEqual<unknown>(answers(node, 1, 2), [{ type: "slow_ok", in_reply_to: 1 }])
        assert.isUndefined(node.program.pollUnsafe())

        yield* TestClock.adjust(1)
        yield* Fiber.join(node.program)
        assert.deepStrictEqual(
          answers(node, 1, 2).map(({ code, in_reply_to }) => [in_reply_to as number, code as number]),
          [
            [1, undefined],
            [2, 13]
          ]
        )
      })
    )

    it.effect("at the end of input is immediate if no request is pending", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(slow)
        yield* node.deliver("c1", "n1", { type: "slow", msg_id: 1, millis: 10 })
        yield* node.end
        yield* settle
        yield* TestClock.adjust(10)
        yield* Fiber.join(node.program)
        assert.deepStrictEqual<unknown>(answers(node, 1), [{ type: "slow_ok", in_reply_to: 1 }])
      })
    )

    it.effect("at the end of input waits 50 ms by default for a request that never finishes", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(Node.serve(Echo.echo, () => Effect.never))
        yield* node.deliver("c1", "n1", { type: "echo", msg_id: 1, echo: 1 })
        yield* node.end
        yield* settle
        yield* TestClock.adjust(50)
        yield* Fiber.join(node.program)
        isError(answers(node, 1)[0]!, 13, "stopped")
      })
    )

    it.effect("by interruption also answers every pending request", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.start(slow)
        yield* node.deliver("c1", "n1", { type: "slow", msg_id: 1, millis: 10 })
        yield* node.deliver("c1", "n1", { type: "slow", msg_id: 2, millis: 10_000 })
        yield* settle
        const interruption = yield* Effect.forkChild(Fiber.interrupt(node.program), { startImmediately: true })
        yield* settle
        yield* TestClock.adjust(50)
        yield* Fiber.join(interruption)
        const exit = yield* Fiber.await(node.program)
        assert.isTrue(Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause))
        assert.deepStrictEqual(
          answers(node, 1, 2).map(({ code, in_reply_to }) => [in_reply_to as number, code as number]),
          [
            [1, undefined],
            [2, 13]
          ]
        )
      })
    )

    for (const [how, stop] of [
      ["of input", (node: TestNode.TestNode) => node.end],
      ["by interruption", (node: TestNode.TestNode) => Fiber.interrupt(node.program)]
    ] as const) {
      it.effect(`${how} while the challenge is being built answers init and all waiting requests`, () =>
        Effect.gen(function* () {
          const node = yield* TestNode.run(Layer.merge(echo, Layer.effectDiscard(Effect.never)))
          yield* node.deliver("c1", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })
          yield* node.deliver("c1", "n1", { type: "echo", msg_id: 2, echo: 2 })
          yield* settle
          yield* Effect.forkChild(stop(node), { startImmediately: true })
          yield* settle
          yield* TestClock.adjust(50)
          yield* Fiber.await(node.program)
          assert.deepStrictEqual(
            answers(node, 1, 2).map(({ code, in_reply_to }) => [in_reply_to as number, code as number]),
            [
              [1, 13],
              [2, 13]
            ]
          )
        })
      )
    }

    it.effect("lets waiting requests finish if the challenge is built within the grace period", () =>
      Effect.gen(function* () {
        const node = yield* TestNode.run(Layer.merge(echo, Layer.effectDiscard(Effect.sleep(20))))
        yield* node.deliver("c1", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })
        yield* node.deliver("c1", "n1", { type: "echo", msg_id: 2, echo: 2 })
        yield* node.end
        yield* settle
        yield* TestClock.adjust(20)
        yield* Fiber.join(node.program)
        assert.deepStrictEqual<unknown>(answers(node, 1, 2), [
          { type: "init_ok", in_reply_to: 1 },
          { type: "echo_ok", in_reply_to: 2, echo: 2 }
        ])
      })
    )

    for (const [what, millis] of [
      ["are done", 10],
      ["were interrupted", 10_000]
    ] as const) {
      it.effect(`closes the challenge's scope, after its requests ${what}`, () =>
        Effect.gen(function* () {
          const events: Array<string> = []
          const challenge = Layer.merge(
            Node.serve(Echo.echo, () =>
              Effect.onExit(Effect.as(Effect.sleep(millis), { echo: null }), () =>
                Effect.sync(() => events.push("request"))
              )
            ),
            Layer.effectDiscard(Effect.addFinalizer(() => Effect.sync(() => events.push("challenge"))))
          )
          const node = yield* TestNode.start(challenge)
          yield* node.deliver("c1", "n1", { type: "echo", msg_id: 1, echo: 1 })
          yield* node.end
          yield* settle
          assert.deepStrictEqual(events, [])
          yield* TestClock.adjust(50)
          yield* Fiber.join(node.program)
          assert.deepStrictEqual(events, ["request", "challenge"])
        })
      )
    }
  })
})
