import { assert, it } from "@effect/vitest"
import { Cause, Data, Effect, Schema } from "effect"
import { firstError } from "../../support/exports/vitest/firstError.ts"
import { racy } from "../../support/exports/vitest/races.ts"

class WithText extends Data.TaggedError("WithText")<{ message: string }> {}
class WithoutText extends Data.TaggedError("WithoutText")<{ seats: number }> {}
class FromSchema extends Schema.TaggedError<FromSchema>()("FromSchema", { message: Schema.String }) {}

const revoked = Proxy.revocable({}, {})
revoked.revoke()
const cyclic: Record<string, unknown> = {}
cyclic["self"] = cyclic

/** Each value, and the beginning of what Vitest prints for it. */
const values: Record<string, readonly [unknown, string]> = {
  "an Error": [new TypeError("full"), "TypeError: full"],
  "a tagged error with a message": [new WithText({ message: "full" }), "WithText: full"],
  "a tagged error without a message": [new WithoutText({ seats: -1 }), "WithoutText: "],
  "an error from a schema": [new FromSchema({ message: "full" }), "FromSchema: full"],
  "a TimeoutError": [new Cause.TimeoutError("late"), "TimeoutError: late"],
  "a frozen Error": [Object.freeze(new Error("full")), "Error: full"],
  "an AggregateError": [new AggregateError([new Error("one")], "several"), "AggregateError: several"],
  "a DOMException": [new DOMException("gone", "AbortError"), "AbortError: gone"],
  "an Error with toJSON": [Object.assign(new Error("full"), { toJSON: () => "other" }), "Error: full"],
  "an Error whose message throws": [
    Object.defineProperty(new Error(), "message", { get: () => assert.fail("unreadable") }),
    "Error: "
  ],
  "a frozen object": [Object.freeze({ _tag: "Full", seats: -1 }), "Full: { _tag: 'Full', seats: -1 }"],
  "a cyclic object": [cyclic, "Error: <ref *1> { self: [Circular *1] }"],
  "an object without a prototype": [Object.create(null), "Error: [Object: null prototype] {}"],
  "a revoked proxy": [revoked.proxy, "Error: <Revoked Proxy>"],
  "an empty array": [[], "Error: []"],
  "a string": ["full", "Error: full"],
  "a symbol": [Symbol("full"), "Error: Symbol(full)"],
  "a bigint": [7n, "Error: 7n"],
  undefined: [undefined, "Error: undefined"],
  null: [null, "Error: null"]
}

const endsIn = (end: Effect.Effect<unknown, unknown>) =>
  firstError(Effect.catchDefect(racy["cache loads once"], () => end))

it.effect.each(Object.keys(values))("a test keeps its explanation and seed if it fails or dies with %s", (name) =>
  Effect.gen(function* () {
    const [value, beginning] = values[name]!
    const errors = [(yield* endsIn(Effect.fail(value)))!, (yield* endsIn(Effect.die(value)))!]
    for (const error of errors) {
      assert.strictEqual(String(error).slice(0, beginning.length), beginning)
      assert.match(
        error.message,
        /^.*\n\nIt passes without .*\nA fiber yields:\n( {2}.*\n)+To run it again: GLOMERS_SEED=.*$/
      )
      // Vitest would print the result of `toJSON`, or only the parts of an aggregate.
      assert.isFalse("toJSON" in error || error instanceof AggregateError)
    }
  })
)

it.effect("a test that is interrupted keeps its seed", () =>
  Effect.map(endsIn(Effect.interrupt), (error) => assert.match(error!.message, /interrupted[^]*GLOMERS_SEED=/))
)

it.effect("the error keeps its stack, its cause, and the fields from which Vitest makes a diff", () =>
  Effect.gen(function* () {
    const original = Object.assign(new Error("differs", { cause: "reason" }), { actual: 1, expected: 2 })
    const error = (yield* firstError(Effect.fail(original)))!
    assert.include(error, { actual: 1, expected: 2, cause: "reason" })
    assert.include(error.stack, original.stack)
  })
)

it.effect(
  "errors with different explanations have different stacks, since Vitest prints only one error per stack",
  () =>
    Effect.gen(function* () {
      const shared = Effect.fail(new Error("full"))
      assert.notStrictEqual((yield* firstError(shared))!.stack, (yield* endsIn(shared))!.stack)
    })
)
