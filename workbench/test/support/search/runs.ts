/** Explores small runs of nodes in this process. */
import { Duration, Effect } from "effect"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import type { Bounds } from "../../../world/network/DeliveryOrder.ts"
import { explore as exploreRuns } from "../../../search/explore.ts"
import * as InProcessTest from "../../../run/InProcessTest.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { judge } from "../../../run/TestResult.ts"
import { workloads } from "../../../workloads/Workloads.ts"

/** Options for a run in which the first node receives `count` values, a millisecond apart. */
export const values = (size: number, count: number): TestOptions.TestOptions => ({
  ...TestOptions.make({ nodeCount: size, concurrency: size, timeLimit: "20 millis", recovery: "5 seconds" }),
  operations: Array.from({ length: count }, (_, value) => ({ time: value * 1e6, client: 0, f: "broadcast", value }))
})

/** The names of a run's anomalies. */
export const lost = Effect.fnUntraced(function* (
  layer: NodeLayer,
  options: TestOptions.TestOptions,
  setting: InProcessTest.Setting = {}
) {
  const record = yield* InProcessTest.run(layer, workloads.broadcast, options, setting)
  const { anomalies, warnings } = judge("broadcast", options, record, { strict: true })
  return [...anomalies, ...warnings].filter(({ operations }) => operations.length > 0)
})

/** Explores a run of broadcasts. */
export const explore = (layer: NodeLayer, options: TestOptions.TestOptions, bounds: Partial<Bounds> = {}) =>
  exploreRuns({
    drops: 0,
    crashes: 0,
    waits: 0,
    ...bounds,
    atMost: Duration.infinity,
    run: (order) => lost(layer, options, { order })
  })
