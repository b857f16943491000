import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** Evaluates an expression twice at one node, once more after its restart, and once at a second node. */
const evaluate = (expression: string, seed = "1") =>
  Simulation.run(
    { program: write({ "node.mjs": nodeOf(expression, `import { randomUUIDv7 } from "node:crypto"`) }) },
    { size: 2, seed },
    ({ nodes: [first, second] }) => {
      const ask = (node: typeof first) => Effect.map(node.call(Echo.echo, { echo: 0 }), ({ echo }) => echo as string)
      const restart = Effect.andThen(first.crash, first.restart)
      return Effect.all([ask(first), ask(first), Effect.andThen(restart, ask(first)), ask(second)])
    }
  )

describe("crypto.randomUUIDv7 in a simulated program", () => {
  it.effect("returns the same ids for the same seed", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* evaluate("randomUUIDv7()"), yield* evaluate("randomUUIDv7()"))
    })
  )

  it.effect("begins an id with the simulated time", () =>
    Effect.gen(function* () {
      const [reply] = yield* evaluate(`randomUUIDv7() + " " + Date.now()`)
      const [uuid = "", now] = reply.split(" ")
      assert.match(uuid, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
      assert.strictEqual(Number.parseInt(uuid.slice(0, 13).replace("-", ""), 16), Number(now))
    })
  )

  it.effect("has other random digits for each call, start, node and seed", () =>
    Effect.gen(function* () {
      const digits = yield* Effect.forEach(["1", "2"], (seed) => evaluate("randomUUIDv7().slice(15)", seed))
      assert.strictEqual(new Set(digits.flat()).size, 8)
    })
  )
})
