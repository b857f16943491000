import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import * as Bucket from "../../nats/Bucket.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import * as Settings from "../../nats/Settings.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"
import { Bundle } from "../support/cli/Bundle.ts"
import { machine } from "../support/cli/commands/cluster/machine.ts"

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer)

/** A machine that can also test its cluster. */
const testing = Effect.map(machine(), (tools) => {
  const test = tools.run(`test --time-limit 1 --rate 10 --recovery 1 --out ${tools.state}/store`)
  const isRefused = Effect.map(test, ({ code, stderr }) => {
    assert.match(
      stderr,
      /the cluster demo is in use.*glomers cluster up \w+ --strategy \S+ --nodes 1 --cluster demo-test/
    )
    assert.strictEqual(code, 2)
  })
  return { ...tools, test, isRefused }
})

/** Removes the entry that 0.10.13 did not write. */
const forgetUsers = Effect.gen(function* () {
  const address = yield* Effect.fromResult(Settings.parse((yield* NatsServer.NatsServer).url))
  yield* Effect.gen(function* () {
    const entries = yield* Bucket.open(
      NatsCluster.bucket(NatsCluster.ClusterName.make("demo"), "record"),
      Schema.String
    )
    yield* entries.remove("users", (yield* Effect.fromOption(yield* entries.read("users"))).revision)
  }).pipe(Effect.provide(Nats.layer({ address })))
})

const [send, poll] = ['n0 send {"key":"k","msg":77}', 'n0 poll {"offsets":{"k":0}}']

describe.skipIf(!NatsServer.isInstalled)("a test", () => {
  it.live.each([
    { cluster: "5b", restarts: false, isOld: false },
    { cluster: "5b", restarts: true, isOld: false },
    { cluster: "5b", restarts: true, isOld: true },
    { cluster: "5a", restarts: true, isOld: false },
    { cluster: "5a --durability memory", restarts: false, isOld: true }
  ])("refuses $cluster after a client's write, with a restart: $restarts, of 0.10.13: $isOld", (row) =>
    Effect.gen(function* () {
      const { call, isRefused, start } = yield* testing
      const up = start(`cluster up ${row.cluster} --nodes 1`, "n0")
      const first = yield* up
      yield* call(send)
      yield* row.isOld ? forgetUsers : Effect.void
      yield* row.restarts ? Effect.andThen(first.stop, up) : Effect.void
      yield* isRefused
      assert.include(yield* call(poll), ",77]")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("refuses a cluster whose store a client has written through services", () =>
    Effect.gen(function* () {
      const { call, isRefused, start } = yield* testing
      yield* start("cluster up 5b --nodes 1", "n0")
      yield* (yield* start("services")).errorOutput(/(are up)/)
      yield* call('lin-kv write {"key":"own","value":77}')
      yield* isRefused
      assert.include(yield* call('lin-kv read {"key":"own"}'), "77")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.each(["5a", "5b"])("keeps clients out of %s while it runs, since it erases their writes", (challenge) =>
    Effect.gen(function* () {
      const { call, run, start, state } = yield* testing
      const { errorOutput } = yield* start(`cluster up ${challenge} --nodes 1`, "n0")
      const tested = yield* Effect.forkChild(run(`test --time-limit 20 --rate 2 --recovery 1 --out ${state}/store`))
      yield* errorOutput(/n0 is up[^]*(n0 is up)/)
      assert.include(yield* call(send, /a test is running/), "a test is running on the cluster demo")
      assert.strictEqual((yield* Fiber.join(tested)).code, 0)
      yield* call(send)
      assert.include(yield* call(poll), "[[0,77]]")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.each(["4", "5a"])("takes %s again if only tests have used it, even after a restart", (challenge) =>
    Effect.gen(function* () {
      const { start, test } = yield* testing
      const up = start(`cluster up ${challenge} --nodes 1`, "n0")
      const first = yield* up
      const codes = [(yield* test).code, (yield* test).code]
      yield* Effect.andThen(first.stop, up)
      assert.deepStrictEqual([...codes, (yield* test).code], [0, 0, 0])
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("refuses a node that was started by hand and has the last test on its disk, which cluster up avoids", () =>
    Effect.gen(function* () {
      const { isRefused, start, test } = yield* testing
      const first = yield* start("node 5a --nodes 1", "n0")
      assert.strictEqual((yield* test).code, 0)
      yield* first.stop
      const second = yield* start("node 5a", "n0")
      yield* isRefused
      yield* Effect.andThen(second.stop, start("cluster up 5a --nodes 1", "n0"))
      assert.strictEqual((yield* test).code, 0)
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
