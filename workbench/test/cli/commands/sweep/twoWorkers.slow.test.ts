import { assert, describe, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { parsed } from "../../../support/cli/Printed.ts"
import { bothWays, counted } from "../../../support/cli/commands/sweep/sweeping.ts"

describe.skipIf(!NatsServer.isInstalled)("a sweep of 2,000 seeds over two workers", () => {
  it.live(
    "has exactly the figures of a local sweep, even if one worker is killed midway",
    () =>
      Effect.gen(function* () {
        const { here, there } = yield* bothWays("1..2000")
        assert.deepStrictEqual([there.code, parsed(here.stdout)[0].tally.runs], [here.code, 2000])
        assert.deepStrictEqual(counted(there.stdout), counted(here.stdout))
      }).pipe(Effect.provide([NatsServer.layer(), NodeServices.layer, Bundle.layer])),
    600_000
  )
})
