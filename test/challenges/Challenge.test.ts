import { assert, describe, it } from "@effect/vitest"
import { challenge3e } from "../../src/challenges/3-broadcast/challenge.ts"
import { findStrategy } from "../../src/challenges/Challenge.ts"

describe("findStrategy", () => {
  it.each([1, 300, 450, 777, 1600])("finds the hub with a period of %i ms", (millis) => {
    assert.strictEqual(
      findStrategy(challenge3e, `hub-${millis}`)?.summary,
      `through a hub, on a time grid of ${millis} ms`
    )
  })

  it.each(["hub", "hub-", "hub-0", "hub-1.5", "hub--1", "hub-300x", "queues-7", "toString"])(
    "does not find %s",
    (name) => {
      assert.isUndefined(findStrategy(challenge3e, name))
    }
  )
})
