import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import * as NodeServices from "@effect/platform-node/NodeServices"

describe.skipIf(!NatsServer.isInstalled)("a node that was started by hand", () => {
  it.live("is not tested after a request over HTTP", () =>
    Effect.gen(function* () {
      const where = ["--transport", (yield* NatsServer.NatsServer).url, "--cluster", "used"]
      const node = yield* start(["node", "4", "--nodes", "1", "--http", "0", ...where])
      const url = yield* node.errorOutput(/answers at ([^\s"]+)[^]*n0 is up/)
      const { status } = yield* Effect.promise(() => fetch(`${url}/add`, { method: "POST", body: '{"delta":1000}' }))
      assert.strictEqual(status, 200)
      const out = yield* temporaryDirectory
      const { code, stderr } = yield* run(["test", "4", "--time-limit", "1", "--out", out, ...where])
      assert.include(stderr, "the cluster used is in use")
      assert.strictEqual(code, 2)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer]))
  )
})
