/** Neither Vitest nor Node checks types, so a node must report the mistakes that only the types forbid. */
import { assert, describe, it } from "@effect/vitest"
import { Cause, Deferred, Effect, Exit, Layer, Schedule } from "effect"
import { TestClock } from "effect/testing"
import { GroupCommit, Node, OneWay, TestNode, Timers } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"

const noEffects = [
  { slip: "a promise", work: () => Promise.resolve({ echo: 1 }) },
  { slip: "a plain value", work: () => ({ echo: 1 }) },
  { slip: "a plain value from flatMap", work: () => Effect.flatMap(Effect.yieldNow, () => ({ echo: 1 })) },
  { slip: "undefined from flatMap", work: () => Effect.flatMap(Effect.yieldNow, () => undefined) },
  {
    slip: "a bare generator",
    *work() {
      yield* Effect.void
    }
  }
]

const errorsWithoutCode = [
  { slip: "an Error", work: () => Effect.fail(new Error("no code")) },
  { slip: "an error whose code is a text", work: () => Effect.fail({ code: "ENOENT" }) },
  { slip: "the error of Effect.timeout", work: () => Effect.timeout(Effect.never, 0) },
  { slip: "a failure with undefined", work: () => Effect.andThen(Effect.yieldNow, Effect.fail(undefined)) }
]

/** Starts a node, and returns it with an effect that waits for its first reported defect. */
const start = Effect.fnUntraced(function* (layer) {
  const defect = yield* Deferred.make()
  const node = yield* TestNode.start(layer, { onFailure: (cause) => Deferred.succeed(defect, cause) })
  return { node, defect: Deferred.await(defect) }
})

describe.each([...noEffects, ...errorsWithoutCode])("$slip", ({ work }) => {
  it.effect("in a handler gives each request one error 13, and is reported", () =>
    Effect.gen(function* () {
      const { defect, node } = yield* start(Echo.toLayer({ echo: work }))
      yield* Effect.replicateEffect(node.ask({ type: "echo", echo: 1 }), 2)
      assert.isTrue(Cause.hasDies(yield* defect))
      assert.deepStrictEqual(
        node.sent.slice(1).map(({ body }) => body["code"]),
        [13, 13]
      )
    })
  )

  it.effect("in a receiver is reported", () =>
    Effect.gen(function* () {
      const Note = OneWay.make("note", {})
      const { defect, node } = yield* start(Layer.effectDiscard(Node.use((node) => node.receive(Note, work))))
      yield* node.deliver("n1", "n1", { type: "note" })
      assert.isTrue(Cause.hasDies(yield* defect))
    })
  )

  it.effect("in a layer gives init error 13", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.run(Layer.effectDiscard(Effect.suspend(work)))
      assert.strictEqual((yield* node.init)["code"], 13)
    })
  )

  it.effect("in a fake peer fails the test", () =>
    Effect.gen(function* () {
      const relay = Echo.toLayer({ echo: (request) => Node.use((node) => node.call(Echo.echo, "n2", request)) })
      const test = Effect.flatMap(TestNode.start(relay, { peers: { n2: work } }), (node) =>
        node.ask({ type: "echo", echo: 1 })
      )
      assert.isTrue(Exit.hasDies(yield* Effect.exit(Effect.scoped(test))))
    })
  )
})

describe.each(noEffects)("$slip", ({ work }) => {
  it.effect("in a timer is reported", () =>
    Effect.gen(function* () {
      const timer = Timers.use((timers) => timers.recur("round", Schedule.spaced(100), Effect.suspend(work)))
      const { defect } = yield* start(Layer.effectDiscard(timer))
      yield* TestClock.adjust(100)
      assert.isTrue(Cause.hasDies(yield* defect))
    })
  )

  it.effect("in a group commit is reported", () =>
    Effect.gen(function* () {
      const submit = Effect.flatMap(GroupCommit.make({ run: work }), (commit) => Effect.forkScoped(commit.submit(1)))
      const { defect } = yield* start(Layer.effectDiscard(submit))
      assert.isTrue(Cause.hasDies(yield* defect))
    })
  )
})

it.effect("a program's own error with a code keeps that code", () =>
  Effect.gen(function* () {
    const { node } = yield* start(Echo.toLayer({ echo: () => Effect.fail({ code: 1_001, text: "sold out" }) }))
    assert.include(yield* node.ask({ type: "echo", echo: 1 }), { code: 1_001, text: "sold out" })
  })
)
