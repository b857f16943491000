/** The thread that tests some designs for `right.sweep.test.ts`. It answers with everything that a test called wrong. */
import { Effect } from "effect"
import { parentPort, workerData } from "node:worker_threads"
import { sample } from "../../support/sweep.ts"
import type { Design } from "./designs.ts"
import { run, searchesFor } from "./run.ts"

const { designs, seeds } = workerData as { designs: ReadonlyArray<Design>; seeds: ReadonlyArray<string> }

/** A guided search learns from its first run, so it gets a second one. */
const seedsOf = (search: string) => (search === "guided" ? [...seeds, String(Number(seeds.at(-1)) + 1)] : seeds)

/** The short gate runs a tenth of each design's tests. Each design has another offset, so every fault and search occurs. */
const tests = designs.flatMap((design, index) =>
  sample(
    (["none", ...design.survives] as const).flatMap((fault) =>
      searchesFor(fault).map((search) => ({ design, fault, search }))
    ),
    index
  )
)

const problems = Effect.forEach(tests, ({ design, fault, search }) =>
  Effect.map(run(design, fault, search, seedsOf(search)), (problems) =>
    problems.map(
      (problem) => `${design.workload} by ${design.program[1]}, fault: ${fault}, --search ${search}, ${problem}`
    )
  )
)
void Effect.runPromise(problems).then((all) => parentPort!.postMessage(all.flat()))
