import { assert, describe, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { layer } from "../../../../src/challenges/2-unique-ids/other-authors/uuid.ts"
import { UniqueIds } from "../../../../src/protocol/WorkloadCalls.ts"
import * as TestNode from "../../../support/services/TestNode.ts"

const generate = (seed: string) =>
  TestNode.start(layer).pipe(
    Effect.flatMap((node) => Effect.replicateEffect(node.call(UniqueIds.generate, {}), 300)),
    Effect.map((replies) => replies.map(({ id }) => String(id))),
    Random.withSeed(seed)
  )

describe("random ids", () => {
  it.effect("are version 4 UUIDs, in which all other 122 bits vary", () =>
    Effect.gen(function* () {
      const ids = yield* generate("a")
      ids.forEach((id) => assert.match(id, /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/))
      const numbers = ids.map((id) => BigInt(`0x${id.replaceAll("-", "")}`))
      const varying = numbers.reduce((bits, number) => bits | (number ^ numbers[0]!), 0n)
      assert.lengthOf(varying.toString(2).replaceAll("0", ""), 122)
    })
  )

  it.effect("depend only on the seed of Random", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* generate("a"), yield* generate("a"))
      assert.notDeepEqual(yield* generate("a"), yield* generate("b"))
    })
  )
})
