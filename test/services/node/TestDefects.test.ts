import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { TestNode } from "../../../src/index.ts"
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
        /^n1 had a defect, and answered with error 13.\nTypeError: last\n.*TestDefects.test.ts\S*:9:/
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

describe("a finalizer that dies", () => {
  const layer = Layer.effectDiscard(Effect.addFinalizer(() => throwing("too late")))

  it.effect("causes a warning, and fails not even a strict test", () =>
    Effect.map(outcomeOf(TestNode.start(layer, { strict: true }), Effect.succeed), ({ passed, printed }) => {
      assert.deepStrictEqual([passed, printed.length], [true, 1])
      assert.match(printed[0], /^n1 had a defect as it stopped.\nTypeError: too late\n.*TestDefects.test.ts\S*:9:/)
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
