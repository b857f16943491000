import { Effect } from "effect"
import { InProcessTest, TestOptions, TestResult, workloads } from "glomers/workbench"
import { layer as gossip } from "./gossip.ts"
import { layer as counter } from "./counter.ts"
const options = TestOptions.make({ nodeCount: 3, rate: 20, timeLimit: "5 seconds", nemesis: ["partition"], seed: "3" })
const one = await Effect.runPromise(InProcessTest.run(gossip, workloads.broadcast, options))
const verdict = TestResult.judge("broadcast", options, one, { strict: true })
const two = await Effect.runPromise(
  InProcessTest.run(counter, workloads["g-counter"], options, { skewMillis: () => 5 })
)
const result = TestResult.judge("g-counter", options, two)
console.log(
  JSON.stringify({
    broadcast: verdict.valid,
    counter: result.valid,
    anomalies: result.anomalies.length,
    keys: Object.keys(verdict.results).toSorted(),
    ops: one.history.length > 50
  })
)
