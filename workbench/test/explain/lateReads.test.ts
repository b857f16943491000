import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as Evidence from "../../explain/Evidence.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Watch from "../../world/guests/Watch.ts"

/** Splits its input itself, and hands out the same id each time. */
const source = `let handled = 0
process.stdin.on("data", (chunk) => {
  for (const { src, dest, body } of String(chunk).split("\\n").filter(Boolean).map((line) => JSON.parse(line))) {
    handled += 1
    const reply = { src: dest, dest: src, body: { type: body.type + "_ok", id: 1, in_reply_to: body.msg_id } }
    setTimeout(() => console.log(JSON.stringify(reply)), 1)
  }
})`

const run = Effect.fnUntraced(
  function* (rate: number) {
    const fileSystem = yield* FileSystem.FileSystem
    const program = `${yield* fileSystem.makeTempDirectoryScoped()}/node.cjs`
    yield* fileSystem.writeFileString(program, source)
    const options = TestOptions.make({
      nodeCount: 1,
      concurrency: 2,
      rate,
      timeLimit: `${10_000 / rate} millis`,
      seed: "1"
    })
    const [workload, watch] = [workloads["unique-ids"], Watch.make()]
    const record = yield* InProcessTest.run({ program }, workload, options, { watch })
    const { anomalies } = judge("unique-ids", options, record)
    const [evidence] = Evidence.select(anomalies, { ...record, ...options, watch, workload })
    return { steps: evidence!.explanation!.steps }
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)

it.effect("a step names the earlier message that a node read together with its own", () =>
  Effect.gen(function* () {
    const { steps } = yield* run(1000)
    assert.include(steps[1]!.notes, "this includes the effects of the generate of step 1, read only now")
  })
)

it.effect("a node that reads a message late is not said to wake up", () =>
  Effect.gen(function* () {
    const { steps } = yield* run(2)
    assert.strictEqual(steps[1]!.text, "reads the generate of step 1")
  })
)
