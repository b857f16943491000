import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { challenges } from "../../../../../src/challenges/registry.ts"
import { linksOf, periods } from "../../../../record/FaultsInForce.ts"
import { nodeIds } from "../../../../run/TestOptions.ts"
import { isSeparated } from "../../../support/world/faults/isSeparated.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const tellsOnce = programNamed("forwards-once")

/** The report of `glomers test`, and the first partition of its run. */
const test = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const { stdout } = yield* withoutThreads(out)(invoke(["test", ...args, "--no-shrink", "--json", "--out", out]))
  const [report] = parsed(stdout)
  const history = parsed(yield* (yield* FileSystem.FileSystem).readFileString(`${report.stored}/history.jsonl`))
  return { report, partition: periods(history)[0]! }
})

const withPartitions = challenges.filter(({ flags }) => flags.nemesis === "partition")

layer(NodeServices.layer, { excludeTestServices: true })("glomers test without a seed", (it) => {
  it.effect.each(withPartitions)("separates some nodes of $id for 5 to 15 seconds, also processes", ({ flags, id }) =>
    Effect.gen(function* () {
      const simulated = yield* test(id, "--rate", "1")
      assert.isTrue(isSeparated(nodeIds(flags.nodeCount), linksOf(simulated.partition)))
      assert.approximately((simulated.partition.to! - simulated.partition.from) / 1e9, 10, 5)

      // The seed decides the length of a partition, so the run of processes need not wait for its end.
      const real = yield* test(id, "--bin", tellsOnce, "--rate", "10", "--time-limit", "0.2", "--recovery", "0")
      assert.strictEqual(real.report.seed, simulated.report.seed)
      assert.deepStrictEqual(linksOf(real.partition), linksOf(simulated.partition))
    })
  )

  it.effect.each([
    { how: "in simulated time", flags: ["--simulated"] },
    { how: "as processes", flags: ["--time-limit", "1", "--recovery", "0.5"] }
  ])("finds that nodes of 3c never resend, $how", ({ flags }) =>
    Effect.gen(function* () {
      const { report } = yield* test("3c", "--bin", tellsOnce, ...flags)
      assert.deepStrictEqual([report.valid, report.anomalies[0]?.name], [false, "lost"])
    })
  )
})
