import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { findStrategy, offered } from "../../src/challenges/Challenge.ts"
import { load, loadLayer } from "../../src/challenges/load.ts"
import { challenges, find } from "../../src/challenges/registry.ts"
import { askWithTime } from "../support/services/askWithTime.ts"
import * as TestNode from "../support/services/TestNode.ts"
import * as TestStore from "../support/services/TestStore.ts"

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

describe("loadLayer", () => {
  // A function makes this layer, so a second call gives another object.
  const perNode = find("4").strategies["per-node"].layer

  it.for(challenges)(
    "gives the strategies of $id, and its default, the layers that the registry has",
    async (challenge) => {
      const layerOf = (name) => findStrategy(challenge, name).layer
      const names = [undefined, ...Object.keys(offered(challenge))].filter((name) => layerOf(name) !== perNode)
      const loaded = await Promise.all(names.map((name) => loadLayer(challenge.id, name)))
      names.forEach((name, index) => assert.strictEqual(loaded[index], layerOf(name), name))
    }
  )

  it.effect("gives challenge 4 its default, a counter that only grows", () =>
    Effect.gen(function* () {
      assert.strictEqual(findStrategy(find("4")).layer, perNode)
      const store = TestStore.make()
      const node = yield* TestNode.start(yield* Effect.promise(() => loadLayer("4")), {
        peers: { "seq-kv": store.peer }
      })
      assert.deepInclude(store.values.get(`"n1"`), { total: 0 })
      assert.deepInclude(yield* askWithTime(node, { type: "add", delta: -1 }), { type: "error", code: 12 })
    })
  )

  it.for([["7"], ["5b", "replicated"], ["5c", "sharded"], ["6a", "replicated"]])(
    "finds no layer for %j",
    async ([id, name]) => {
      assert.isUndefined(await loadLayer(id, name))
    }
  )
})
