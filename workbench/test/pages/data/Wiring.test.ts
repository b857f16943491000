import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NodeRun from "../../../pages/apps/workshop/NodeRun.ts"
import * as Wiring from "../../../pages/data/Wiring.ts"
import type { Flags } from "../../../plan/Scenario.ts"
import { nodeOf, programOf } from "../../support/pages/programs.ts"

const wiringOf = (challenge: string, flags: Flags) =>
  Effect.map(NodeRun.run({ challenge, flags: { "time-limit": "2", ...flags } }), ({ data }) => Wiring.used(data))

describe("the picture of a cluster", () => {
  it.effect("has the grid if nodes send only to their neighbours", () =>
    Effect.gen(function* () {
      const wiring = yield* wiringOf("3b", { strategy: "flood" })
      assert.sameDeepMembers([...wiring.links], [...Wiring.grid(wiring.nodes).links])
      assert.isTrue(Wiring.fitsGrid(wiring))
    })
  )

  it.effect("has all links if each node sends to all others", () =>
    Effect.gen(function* () {
      const wiring = yield* wiringOf("3d", { strategy: "direct", "node-count": "6" })
      assert.deepStrictEqual(wiring, Wiring.complete(["n0", "n1", "n2", "n3", "n4", "n5"], []))
      assert.isFalse(Wiring.fitsGrid(wiring))
    })
  )

  it.effect("has the store that nodes use, and no link that they do not use", () =>
    Effect.gen(function* () {
      const scenario = { challenge: "4", flags: { "time-limit": "1" } }
      const { links, stores } = Wiring.used((yield* NodeRun.run(scenario, programOf(nodeOf("shared-total")))).data)
      assert.deepStrictEqual(stores, ["seq-kv"])
      assert.deepStrictEqual(links.map(String), ["n0,seq-kv", "n1,seq-kv", "n2,seq-kv"])
    })
  )
})
