import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, FileSystem, Latch } from "effect"
import { Echo } from "../../../../src/protocol.ts"
import { warnings } from "../../../../test/support/warnings.ts"
import * as cluster from "../../../exports/vitest/cluster.ts"
import * as FailedTest from "../../../exports/vitest/FailedTest.ts"
import * as simulate from "../../../exports/vitest/simulate.ts"
import { exception, layerOf } from "../../fixtures/nodes/buggy.ts"

const echoes = ({ nodes: [node] }) =>
  Effect.map(node.call(Echo.echo, { echo: 1 }), ({ echo }) => assert.strictEqual(echo, 1))

const runners = {
  cluster: (layer, seed, context) => cluster.run(layer, { size: 2, seed }, echoes, context),
  simulate: (layer, seed, context) =>
    simulate.run(layer, { workload: "echo", nodeCount: 1, timeLimit: "1 second", strict: true, seed }, context)
}

const makeContext = () => ({ task: { name: "echoes", file: { filepath: `${process.cwd()}/test/echo.test.ts` } } })

/** The warnings and the error of a test with two seeds. */
const outcomeOf = Effect.fnUntraced(function* (runner, layer) {
  const [printed, context] = [yield* warnings, makeContext()]
  const exit = yield* Effect.forEach(["1", "2"], (seed) => runners[runner](layer, seed, context)).pipe(
    Effect.provideService(FailedTest.Directory, yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()),
    Effect.exit
  )
  return { printed: printed.flat(), error: Exit.isFailure(exit) ? Cause.squash(exit.cause).message : undefined }
}, Effect.provide(NodeServices.layer))

const remarks = {
  timer: `n0 had a defect: ${exception} (in the timer round)`,
  handler: `n0 had a defect: ${exception} (in the handler of put)`,
  receiver: `n0 had a defect: ${exception} (in the handler of tell)`,
  result: "The handler of put replied ok, but returned an error: fail with `yield*`, or else return {}"
}

describe.each(Object.keys(runners))("it.%s", (runner) => {
  it.live.each(Object.keys(remarks))("passes with one warning about a harmless bug in a %s", (place) =>
    Effect.map(outcomeOf(runner, layerOf(place)), (outcome) =>
      assert.deepStrictEqual(outcome, { printed: [`Warning with seed 1: ${remarks[place]}`], error: undefined })
    )
  )

  it.live.each(Object.keys(remarks))("names a bug in a %s right after the headline of a failure", (place) =>
    Effect.map(outcomeOf(runner, layerOf(place, "wrong")), ({ error }) =>
      assert.include(error.split(/\n+/)[1], remarks[place])
    )
  )

  it.live("prints nothing about a timeout in a timer", () =>
    Effect.map(outcomeOf(runner, layerOf("timeout")), (outcome) =>
      assert.deepStrictEqual(outcome, { printed: [], error: undefined })
    )
  )
})

it.live("it.cluster names a node's defect if the test runs out of time", () =>
  Effect.gen(function* () {
    const [printed, isLate] = [yield* warnings, yield* Latch.make()]
    const waiting = () => Effect.forever(Effect.delay(isLate.open, "100 millis"))
    yield* Effect.raceFirst(cluster.run(layerOf("timer"), { size: 1, seed: "1" }, waiting, makeContext()), isLate.await)
    assert.deepStrictEqual(printed.flat(), [`Warning with seed 1: ${remarks.timer}`])
  })
)

it.live("it.simulate warns once of interventions that had no effect", () =>
  Effect.gen(function* () {
    const [printed, context] = [yield* warnings, makeContext()]
    const options = { workload: "echo", nodeCount: 1, timeLimit: "1 second" }
    const interventions = "0.1 pause n0, 0.2 resume n0, 0.5 crash lin-kv, 9 crash n0"
    const layer = Echo.toLayer({ echo: Effect.succeed })
    yield* Effect.forEach(["1", "2"], (seed) => simulate.run(layer, { ...options, interventions, seed }, context))
    assert.deepStrictEqual(printed.flat(), ["Warning with seed 1: 0.5 crash lin-kv, 9 crash n0 had no effect"])
  })
)
