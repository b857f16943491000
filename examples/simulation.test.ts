import { Effect } from "effect"
import { assert, it } from "glomers/vitest"
import { readLater } from "./simulation.ts"

it("reads a value at another node than the one that received it", async () => {
  assert.deepStrictEqual(await Effect.runPromise(readLater), { messages: [7] })
})
