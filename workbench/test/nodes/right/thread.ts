/** The thread that tests some designs for `right.sweep.test.ts`. It answers with everything that a test called wrong. */
import { Effect } from "effect"
import { parentPort, workerData } from "node:worker_threads"
import * as Share from "../../gate/Share.ts"
import type { Design } from "./designs.ts"
import { run, searchesFor } from "./run.ts"

const seeds = ["1", "2", "3"]

/** The short gate runs a tenth of each design's tests. Each design has another offset, so every fault and search occurs. */
const tests = (workerData as ReadonlyArray<Design>).flatMap((design, index) =>
  Share.tenth(
    Share.current && { ...Share.current, number: Share.current.number + 2 * index },
    (["none", ...design.survives] as const).flatMap((fault) =>
      searchesFor(fault).map((search) => ({ design, fault, search }))
    )
  )
)

const problems = Effect.forEach(tests, ({ design, fault, search }) =>
  Effect.map(run(design, fault, search, seeds), (problems) =>
    problems.map(
      (problem) => `${design.workload} by ${design.program[1]}, fault: ${fault}, --search ${search}, ${problem}`
    )
  )
)
void Effect.runPromise(problems).then((all) => parentPort!.postMessage(all.flat()))
