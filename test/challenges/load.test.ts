import { assert, describe, it } from "@effect/vitest"
import { load } from "../../src/challenges/load.ts"
import { challenges } from "../../src/challenges/registry.ts"

describe("load", () => {
  it.for(challenges)("gives challenge $id the layers that the registry has", async ({ id, strategies }) => {
    const loaded = await load(id)
    assert.deepStrictEqual(Object.keys(loaded.strategies), Object.keys(strategies))
    assert.isTrue(Object.entries(strategies).every(([name, { layer }]) => loaded.strategies[name].layer === layer))
  })

  it.for(["", "3", "constructor"])("finds no challenge %j", async (id) => {
    assert.isUndefined(await load(id))
  })
})
