/**
 * The thread that tests a design, given by its index, for `right.slow.test.ts`. It answers with everything that a test
 * called wrong.
 */
import { Effect } from "effect"
import { parentPort, workerData } from "node:worker_threads"
import { designs } from "./designs.ts"
import { run, searches } from "./run.ts"

const seeds = ["1", "2", "3"]
const design = designs[workerData as number]!
const tests = (["none", ...design.survives] as const).flatMap((fault) => searches.map((search) => ({ fault, search })))

const problems = Effect.forEach(tests, ({ fault, search }) =>
  Effect.map(run(design, fault, search, seeds), ({ problems }) =>
    problems.map((problem) => `fault: ${fault}, --search ${search}, ${problem}`)
  )
)
void Effect.runPromise(problems).then((all) => parentPort!.postMessage(all.flat()))
