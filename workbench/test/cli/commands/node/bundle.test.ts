import { assert, describe, it } from "@effect/vitest"
import { statSync } from "node:fs"
import { dirname, join } from "node:path"
import { inject } from "vitest"

describe("the bundle that a node loads", () => {
  // Using `Schema` as a value, for example by destructuring it, adds 200 kB to every start.
  it("leaves out the parts of Effect that no node uses", () => {
    assert.isBelow(statSync(join(dirname(inject("executable")), "glomers-node.mjs")).size, 450_000)
  })
})
