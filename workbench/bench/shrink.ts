/**
 * `npm run bench -- shrink`: how small runs become that show the workbench's planted bugs, workload by workload.
 */
import { Clock, Console, Duration, Effect } from "effect"
import { Command } from "effect/cli"
import * as Text from "../plan/Text.ts"
import type { Size } from "../run/Figures.ts"
import { scenarios } from "../test/nodes/broken/scenarios.ts"
import { shrink as shrinkBug } from "../test/search/shrink/plantedBugs.ts"
import * as ProcessorClock from "./ProcessorClock.ts"
import { summary } from "./Summary.ts"

interface Found extends Size {
  readonly bug: string
  /** How long the processor worked for it. */
  readonly seconds: number
}

/** The size that a reader can follow. A larger result needs a reason. */
const readable = 12

export const shrink = Command.make(
  "shrink",
  {},
  Effect.fn("bench.shrink")(function* () {
    const rows: Array<ReadonlyArray<string>> = []
    const large: Array<string> = []
    for (const [workload, alike] of Map.groupBy(scenarios, ({ workload }) => workload)) {
      const found: Array<Found> = []
      for (const scenario of alike) {
        for (const broken of scenario.broken) {
          const beganMillis = yield* Clock.currentTimeMillis
          const { size } = yield* shrinkBug(scenario, broken, Duration.seconds(20))
          found.push({ ...size, bug: broken.bug, seconds: ((yield* Clock.currentTimeMillis) - beganMillis) / 1000 })
        }
      }
      const figure = (name: "operations" | "nodes" | "faults" | "seconds") => {
        const { max, median } = summary(found.map((each) => each[name]))
        return `${Number(median.toFixed(1))} (${Number(max.toFixed(1))})`
      }
      rows.push([
        workload,
        String(found.length),
        figure("operations"),
        figure("nodes"),
        figure("faults"),
        figure("seconds")
      ])
      large.push(
        ...found
          .filter(({ operations }) => operations > readable)
          .map(({ bug, operations }) => `${workload}, ${operations} operations: a node that ${bug}`)
      )
    }
    yield* Console.log("Median, and the largest in brackets; seconds of processor time\n")
    yield* Console.log(Text.table(["workload", "bugs", "operations", "nodes", "faults", "seconds"], rows))
    yield* Console.log(["", `More than ${readable} operations:`, ...large].join("\n"))
  }, ProcessorClock.provide)
).pipe(Command.withDescription("Measure how small runs become that show planted bugs"))
