import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import { drawingNode, remarkOn, smallHeap } from "../../../support/cli/stoppedShrinking.ts"

const services = Layer.mergeAll(Bundle.layer, NodeServices.layer)

/** Serves a store, runs the program of one of its runs with these arguments, and returns the test once it has ended. */
const testAgain = Effect.fnUntraced(function* (store, programOf, args, env = {}) {
  const server = yield* serve(store, env)
  return yield* server.endOf(yield* server.add({ arguments: args, programOf }))
})

it.live("glomers serve starts the program of a stored run again", () =>
  Effect.gen(function* () {
    const { executable } = yield* Bundle
    const store = yield* temporaryDirectory
    const flags = ["--time-limit", "0.5", "--node-count", "2", "--recovery", "0"]
    yield* Process.run(["test", "1", ...flags, "--out", store, "--bin", executable, "--", "node", "1"])
    const [run] = yield* Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readDirectory(`${store}/echo`))

    const {
      command,
      remarks,
      run: stored,
      state
    } = yield* testAgain(store, `echo/${run}`, ["1", ...flags, "--seed", "7"])
    assert.deepStrictEqual([state, stored?.verdict], ["ended", "valid"])
    assert.deepStrictEqual(remarks, [
      `${executable} runs as processes, and a change of it is not noticed: the run may differ`,
      "--recovery has no effect on a test of echo without final operations"
    ])
    assert.strictEqual(command, `npx glomers test 1 ${flags.join(" ")} --seed 7 --bin ${executable} -- node 1`)
  }).pipe(Effect.scoped, Effect.provide(services))
)

it.live("a test of glomers serve keeps its verdict if its node exhausts the memory in a smaller test", () =>
  Effect.gen(function* () {
    const fileSystem = yield* FileSystem.FileSystem
    const store = yield* temporaryDirectory
    const flags = ["3b", "--time-limit", "2"]
    const program = ["--simulated", "--bin", drawingNode, "--", "arrays"]
    yield* Process.run(["test", ...flags, "--no-shrink", "--out", store, ...program])
    const [run] = yield* fileSystem.readDirectory(`${store}/broadcast`)

    const { run: stored, state } = yield* testAgain(store, `broadcast/${run}`, flags, smallHeap)
    assert.deepStrictEqual([state, stored?.verdict], ["ended", "invalid"])
    assert.include(yield* fileSystem.readFileString(`${store}/latest/results.json`), remarkOn("ran out of memory"))
  }).pipe(Effect.scoped, Effect.provide(services))
)
