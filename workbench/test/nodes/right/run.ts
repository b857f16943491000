/** Runs right nodes with the options of `glomers test --strict`. */
import { Effect } from "effect"
import { join } from "node:path"
import * as Retransmissions from "../../../checkers/Retransmissions.ts"
import * as InProcessTest from "../../../run/InProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import * as TroubleRemarks from "../../../run/TroubleRemarks.ts"
import { usualChangePoints } from "../../../world/network/DeliveryOrder.ts"
import * as Guide from "../../../search/Guide.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { type Design, type Fault, faults } from "./designs.ts"

type Search = "random" | "pct" | "guided"

/** The searches that differ under a fault. Without faults to choose from, a guided search makes the runs of `pct`. */
export const searchesFor = (fault: Fault): ReadonlyArray<Search> =>
  fault === "none" ? ["random", "pct"] : ["random", "pct", "guided"]

/** A run without faults that has fewer operations shows too little. */
const fewestOperations = 40

const strict: TestOptions.Settings = {
  nodeCount: 3,
  concurrency: 12,
  latency: "2 millis",
  timeLimit: "5 seconds",
  nemesisAlwaysStrikes: true,
  finalReads: true
}

/** Runs one seed after the other. Returns everything that makes a run invalid or too short. */
export const run = Effect.fnUntraced(function* (
  { program: [file, ...args], rate, settings, workload }: Design,
  fault: Fault,
  search: Search,
  seeds: ReadonlyArray<string>
) {
  const program = join(import.meta.dirname, "nodes", file)
  const guide = Guide.make("right")
  const problems: Array<string> = []
  for (const seed of seeds) {
    const drawn = TestOptions.make({ ...strict, ...faults[fault], ...settings, rate, seed })
    const { learn, options } =
      search === "guided"
        ? guide.next(drawn)
        : { learn: () => {}, options: search === "pct" ? { ...drawn, changePoints: usualChangePoints } : drawn }
    const record = yield* InProcessTest.run({ program, args }, workloads[workload], options)
    const { anomalies, results, warnings } = judge(workload, options, record, { strict: true })
    learn(search === "guided" ? Guide.reached(record.journal) : [])
    const operations = record.history.length / 2
    if (fault === "none" && operations < fewestOperations) {
      problems.push(`seed ${seed}: only ${operations} operations`)
    }
    // A fault may keep right nodes apart for the whole of a short test.
    const untried = fault === "none" ? TroubleRemarks.onUntried(record) : []
    const remarks = [...Retransmissions.remarks(record, options), ...TroubleRemarks.onNodes(record), ...untried]
    problems.push(...remarks.map((remark) => `seed ${seed}: ${remark}`))
    // An unknown verdict blames no node: a fault may have lasted for the whole test.
    if (results.validity === false || warnings.length > 0 || anomalies.some(({ isOverlooked }) => isOverlooked)) {
      problems.push(...[...anomalies, ...warnings].map(({ message, name }) => `seed ${seed}: ${name}: ${message}`))
    }
  }
  return problems
})
