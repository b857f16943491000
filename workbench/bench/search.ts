/**
 * `npm run bench -- search`: after how many runs each way to search finds the workbench's planted bugs. A summary is in
 * workbench/docs/measurements.md.
 */
import { Console, Duration, Effect } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import * as InProcessTest from "../run/InProcessTest.ts"
import * as TestOptions from "../run/TestOptions.ts"
import { judge } from "../run/TestResult.ts"
import * as Guide from "../search/Guide.ts"
import { usualChangePoints } from "../world/network/DeliveryOrder.ts"
import { reached } from "../search/Guide.ts"
import { workloads } from "../workloads/Workloads.ts"
import { bugs as ofOrder } from "../testbed/wrong/mishandlesLateNumbers.ts"
import type { BrokenNode, Trial } from "../testbed/wrong/BrokenNode.ts"
import { scenarios } from "../testbed/wrong/scenarios.ts"
import { summary } from "./Summary.ts"

/** Returns the options of each run in turn, and learns the states that each run reached. */
type Search = (seed: string) => Guide.Guide

const plain =
  (more: Partial<TestOptions.TestOptions>): Search =>
  () => ({
    next: (options) => ({ options: { ...options, ...more }, learn: () => {} })
  })

const searches: { readonly [name: string]: Search } = {
  random: plain({}),
  pct: plain({ changePoints: usualChangePoints }),
  guided: Guide.make
}

/** Bugs that take three messages to overtake a fourth, which latencies of 10 ms do not make in a thousand runs. */
const overtaken: Trial = {
  name: "broadcast with numbered messages",
  workload: "broadcast",
  options: {
    nodeCount: 2,
    concurrency: 2,
    timeLimit: "5 seconds",
    latency: "10 millis",
    latencyDist: "exponential",
    network: "ideal",
    recovery: "1 second"
  },
  control: ofOrder[0]!.layer,
  broken: ofOrder.map(({ bug, layer }) => ({ bug, layer, finds: "lost" }))
}

interface Setting {
  readonly atMost: number
  /** The maximum number of operations that clients begin. */
  readonly operations: number
}

/** The number of runs until a bug is found, or one more than the limit if it is not found. */
const runsUntilFound = Effect.fnUntraced(function* (
  { options: settings, workload }: Trial,
  { finds, layer }: BrokenNode,
  { atMost, operations, search, seed }: Setting & { readonly search: Search; readonly seed: number }
) {
  const all = TestOptions.make(settings)
  const rate = Math.min(all.rate, operations / Duration.toSeconds(all.timeLimit))
  const guide = search(String(seed))
  for (let run = 1; run <= atMost; run++) {
    const { learn, options } = guide.next({ ...all, rate, seed: `${seed}/${run}` })
    const record = yield* InProcessTest.run(layer, workloads[workload], options)
    const { anomalies, warnings } = judge(workload, options, record, { strict: true })
    if ([...anomalies, ...warnings].some(({ name }) => name === finds)) {
      return run
    }
    // This step takes longer than many runs do.
    if (search === Guide.make) {
      learn(reached(record.journal))
    }
  }
  return atMost + 1
})

export const search = Command.make(
  "search",
  {
    atMost: Flag.Int("at-most").pipe(Flag.withDescription("After how many runs to give up"), Flag.withDefault(20)),
    // The default is so low that not every run shows every bug.
    operations: Flag.Int("operations").pipe(Flag.withDescription("How many a run has"), Flag.withDefault(30)),
    repetitions: Flag.Int("repetitions").pipe(
      Flag.withDescription("How often each bug is looked for, of which the median counts"),
      Flag.withDefault(5)
    )
  },
  Effect.fn("bench.search")(function* ({ repetitions, ...setting }) {
    const { atMost } = setting
    const rows: Array<ReadonlyArray<string>> = []
    const missed = Object.fromEntries(Object.keys(searches).map((name) => [name, 0]))
    let bugs = 0
    for (const scenario of [...scenarios, overtaken].filter(({ options }) => options.nodeCount !== 1)) {
      for (const broken of scenario.broken) {
        bugs += 1
        const medians: Array<string> = []
        for (const [name, search] of Object.entries(searches)) {
          const runs: Array<number> = []
          // The median is known once most searches have failed.
          while (runs.length < repetitions && 2 * runs.filter((count) => count > atMost).length <= repetitions) {
            runs.push(yield* runsUntilFound(scenario, broken, { ...setting, search, seed: runs.length }))
          }
          const isMissed = 2 * runs.filter((count) => count > atMost).length > repetitions
          missed[name]! += isMissed ? 1 : 0
          medians.push(isMissed ? "-" : String(summary(runs).median))
        }
        // A bug that all searches find equally soon, or never, does not distinguish them.
        if (new Set(medians).size > 1) {
          rows.push([scenario.name, broken.bug, ...medians])
        }
      }
    }
    yield* Console.log(Text.table(["test", "a node that", ...Object.keys(searches)], rows))
    const counts = Object.entries(missed).map(([name, count]) => `${name} ${count}`)
    yield* Console.log(`\nOf ${bugs} bugs not found within ${atMost} runs: ${counts.join(", ")}`)
  })
).pipe(Command.withDescription("Measure after how many runs planted bugs are found"))
