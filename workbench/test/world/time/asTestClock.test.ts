import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestNode } from "../../../../src/index.ts"
import { holding } from "../../../../test/support/services/holding.ts"
import { echo } from "../../../../test/support/services/testChallenges.ts"
import * as Simulation from "../../../run/Simulation.ts"

it.effect("a finalizer's call times out if a TestNode restarts in simulated time, which moves by itself", () =>
  Simulation.run(
    echo,
    { size: 1 },
    Effect.fnUntraced(function* () {
      const notes = []
      const layer = holding({ holder: "layer", release: "a call to a peer" }, (note) => notes.push(note))
      const node = yield* TestNode.start(layer, { id: "n0", nodeIds: ["n0", "n1"] })
      yield* node.restart
      assert.deepStrictEqual(notes, ["held", "gave up", "closed", "held"])
    }, Effect.scoped)
  )
)
