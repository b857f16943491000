import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Fiber, Layer, Schedule, type Scope } from "effect"
import { TestClock } from "effect/testing"
import { TestNode, Timers } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"
import { warnings } from "../../support/warnings.ts"

const throwing = (text) =>
  Effect.sync(() => {
    throw new TypeError(text)
  })

/** Runs a whole test, and returns whether it has passed, and its warnings. */
const outcomeOf = Effect.fnUntraced(function* (start, test) {
  const printed = yield* warnings
  const passed = yield* start.pipe(Effect.flatMap(test), Effect.scoped, Effect.isSuccess)
  return { passed, printed: printed.flat() }
})

const callTwice = (node) =>
  Effect.catch(node.call(Echo.echo, { echo: "first" }), () => node.call(Echo.echo, { echo: "last" }))

describe("the stack behind an error 13", () => {
  const start = TestNode.start(Echo.toLayer({ echo: ({ echo }) => throwing(echo) }), { strict: true })

  it.effect("is printed for the last such error of a failing test", () =>
    Effect.map(outcomeOf(start, callTwice), ({ passed, printed }) => {
      assert.deepStrictEqual([passed, printed.length], [false, 1])
      assert.match(
        printed[0],
        /^n1 had a defect, and answered with error 13.\nTypeError: last\n.*TestDefects.test.ts\S*:10:/
      )
    })
  )

  it.effect("is not printed if the test expects the error", () =>
    Effect.gen(function* () {
      const outcome = yield* outcomeOf(start, (node) => Effect.flip(callTwice(node)))
      assert.deepStrictEqual(outcome, { passed: true, printed: [] })
    })
  )
})

/** A test that makes a request with a timeout, and ends after five seconds. */
const timingOut = (request, timeout) => (node) =>
  Effect.gen(function* () {
    const caller = yield* Effect.forkChild(Effect.exit(Effect.timeout(request(node), timeout)))
    yield* TestClock.adjust("5 seconds")
    yield* Fiber.join(caller)
  })

describe("a handler that dies after its caller has given up", () => {
  const layer = Echo.toLayer({ echo: ({ echo }) => Effect.delay(throwing(echo), "2 seconds") })
  const requests = {
    call: (node) => node.call(Echo.echo, { echo: "late" }),
    ask: (node) => node.ask({ type: "echo", echo: "late" }),
    request: (node) => node.request("c7", node.id, { type: "echo", echo: "late" })
  }

  it.effect.each(Object.keys(requests))("in %s fails a strict test, and else causes a warning", (name) =>
    Effect.gen(function* () {
      const test = timingOut(requests[name], "1 second")
      const strictly = yield* Effect.exit(outcomeOf(TestNode.start(layer, { strict: true }), test))
      assert.include(String(strictly), "Die(TypeError: late")
      const { passed, printed } = yield* outcomeOf(TestNode.start(layer), test)
      assert.isTrue(passed)
      assert.match(printed.join(), /^n1 survived a defect.*\nTypeError: late\n/)
    })
  )

  it.effect("is not confused with one whose caller still waits, and gets error 13", () =>
    Effect.gen(function* () {
      const test = timingOut(requests.call, "3 seconds")
      assert.deepStrictEqual(yield* outcomeOf(TestNode.start(layer, { strict: true }), test), {
        passed: true,
        printed: []
      })
    })
  )
})

describe("a finalizer that dies", () => {
  const layer = Layer.effectDiscard(Effect.addFinalizer(() => throwing("too late")))

  it.effect("causes a warning, and fails not even a strict test", () =>
    Effect.map(outcomeOf(TestNode.start(layer, { strict: true }), Effect.succeed), ({ passed, printed }) => {
      assert.deepStrictEqual([passed, printed.length], [true, 1])
      assert.match(printed[0], /^n1 had a defect as it stopped.\nTypeError: too late\n.*TestDefects.test.ts\S*:10:/)
    })
  )

  it.effect("causes no warning if the test has stopped the node, and so has its exit", () =>
    Effect.gen(function* () {
      const outcome = yield* outcomeOf(TestNode.start(layer), (node) =>
        Effect.andThen(node.end, Fiber.await(node.program))
      )
      assert.deepStrictEqual(outcome, { passed: true, printed: [] })
    })
  )
})

const errorOf = (test: Effect.Effect<unknown, unknown, Scope.Scope>): Effect.Effect<string> =>
  Effect.map(Effect.exit(Effect.scoped(test)), (exit) => (Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "passed"))

describe.each([
  {
    way: "an assertion in its effect",
    onFailure: () => Effect.sync(() => assert.fail("another defect"))
  },
  { way: "an assertion before its effect", onFailure: () => assert.fail("another defect") },
  { way: "an error", onFailure: () => Effect.fail("another defect") as Effect.Effect<never> }
])("an onFailure that fails with $way", ({ onFailure }) => {
  it.effect("fails the test after the defect of a timer", () =>
    Effect.gen(function* () {
      const save = Timers.use((timers) => timers.recur("save", Schedule.spaced("1 second"), throwing("disk full")))
      const start = TestNode.start(Layer.effectDiscard(save), { onFailure })
      assert.include(yield* errorOf(Effect.andThen(start, TestClock.adjust("2 seconds"))), "another defect")
    })
  )

  it.effect("fails the call whose handler has died", () =>
    Effect.gen(function* () {
      const start = TestNode.start(Echo.toLayer({ echo: () => throwing("disk full") }), { onFailure })
      assert.include(yield* errorOf(Effect.flatMap(start, callTwice)), "another defect")
    })
  )
})
