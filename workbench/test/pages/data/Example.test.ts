import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"

/** The write and the read of the example of a short run of our own nodes, and the messages between servers in it. */
const exampleOf = Effect.fnUntraced(function* (challenge: string, flags = {}) {
  const { data } = yield* NodeRun.run({ challenge, flags: { "time-limit": "1", ...flags } })
  const { explanation, operations } = data.summary.example!
  const [write, read] = operations.filter(({ type }) => type === "ok").map(({ value }): any => value)
  const between = explanation!.steps.flatMap(({ message }) =>
    message && ![message.src, message.dest].some((name) => name.startsWith("c")) ? message : []
  )
  return { write, read, between }
})

describe("the example of a valid run", () => {
  it.effect.each([
    { challenge: "3b", flags: { "time-limit": "5" } },
    { challenge: "3c", flags: { "time-limit": "20", seed: "5" } },
    { challenge: "3c", flags: { "time-limit": "20", strategy: "simple" } },
    { challenge: "3e", flags: { "node-count": "5" } }
  ])("of $challenge shows its value, which is not 0, in every message: $flags", ({ challenge, flags }) =>
    Effect.gen(function* () {
      const { between, read, write } = yield* exampleOf(challenge, flags)
      assert.isAbove(write, 0)
      assert.include(read, write)
      assert.isNotEmpty(between)
      for (const { text } of between) {
        assert.match(text, new RegExp(`[[ ]${write}[\\],]`))
      }
    })
  )

  it.effect("of a counter adds an amount, and reads a total with room for it", () =>
    Effect.gen(function* () {
      const { read, write } = yield* exampleOf("4")
      assert.isAbove(write, 0)
      assert.isAtLeast(read, write)
    })
  )

  it.effect.each(["5a", "5b", "5c"])("of %s polls the record that it sent", (challenge) =>
    Effect.gen(function* () {
      const { read, write } = yield* exampleOf(challenge, { "time-limit": "0.3" })
      const [[, key, record]] = write
      assert.deepInclude(read[0][1][key], record)
    })
  )

  it.effect.each(["6a", "6c"])("of %s reads a value that it wrote", (challenge) =>
    Effect.gen(function* () {
      const { read, write } = yield* exampleOf(challenge, { "time-limit": "0.3" })
      const written = new Set(write.flatMap(([f, key, value]: any) => (f === "w" ? `r,${key},${value}` : [])))
      assert.isTrue(read.some((step: any) => written.has(String(step))))
    })
  )

  it.effect("of lin-kv reads the value that it wrote", () =>
    Effect.gen(function* () {
      const { read, write } = yield* exampleOf("lin-kv", { "time-limit": "5", nemesis: "" })
      assert.deepStrictEqual(read, [write[0], write.flat().at(-1)])
      assert.isAbove(read[1], 0)
    })
  )
})
