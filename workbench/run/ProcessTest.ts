/** Tests processes in real time: any program that speaks Maelstrom's protocol. */
import { Effect } from "effect"
import * as Network from "../world/network/Network.ts"
import * as Watch from "../world/guests/Watch.ts"
import * as ProcessNodes from "../world/hosts/process/Process.ts"
import { lacksRaceDetector } from "../world/hosts/ProgramAdvice.ts"
import { realTime } from "../world/time/Timeline.ts"
import * as Seeds from "../world/time/Seeds.ts"
import { Workplace } from "../world/hosts/Workplace.ts"
import * as TestProgram from "./TestProgram.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"

/** The program that each node runs, and where its stderr goes. */
export type Program = Omit<ProcessNodes.Options, "network">

/** The controls of a test of processes in real time. */
export interface Setting extends TestProgram.RealTimeControls {}

/**
 * The seed decides requests, their times and faults. Processes and real time are not deterministic, so no two runs are
 * the same.
 */
export const run = Effect.fn("ProcessTest.run")(function* (
  program: Program,
  workload: AnyWorkload,
  options: TestOptions,
  setting?: Setting
) {
  const timeline = yield* realTime
  const network = Network.make(timeline, Seeds.random(options.seed, "network"), {
    model: options.network,
    latency: options.latency,
    latencyDistribution: options.latencyDist
  })
  const watch = Watch.make()
  const host = yield* ProcessNodes.make({ ...program, network }, (node, lines) =>
    Watch.noteLog(watch, node, lines, { journal: network.journal, timeNanos: timeline.nowNanos() })
  )
  const record = yield* TestProgram.runInRealTime({ timeline, network, host, workload, options }, setting)
  const watched: TestProgram.TestRecord = {
    ...record,
    watch,
    hasRealFiles: (yield* Workplace).isIsolated !== true,
    ...(lacksRaceDetector(program.bin) && { missedRaces: "unreported" })
  }
  return watched
}, Effect.scoped)
