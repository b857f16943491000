/** Shrinks runs of nodes that are wrong on purpose. */
import { Duration, Effect } from "effect"
import * as InProcessTest from "../../../../run/InProcessTest.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { judge } from "../../../../run/TestResult.ts"
import * as Shrink from "../../../../search/shrink/Shrink.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import type { BrokenNode, Trial } from "../../../../testbed/wrong/BrokenNode.ts"

/** Shrinks the first run that shows the bug. */
export const shrink = Effect.fnUntraced(function* (
  { options: settings, workload }: Trial,
  { finds, layer }: BrokenNode,
  atMost: Duration.Duration,
  others: Partial<Shrink.Options<never>> = {}
) {
  const run = Effect.fnUntraced(function* (options: TestOptions.TestOptions) {
    const record = yield* InProcessTest.run(layer, workloads[workload], options)
    const { anomalies, warnings } = judge(workload, options, record, { strict: true })
    return { options, record, anomalies: [...anomalies, ...warnings] }
  })
  const shows = ({ anomalies }: Shrink.Run) => anomalies.some(({ name }) => name === finds)
  let seed = 0
  let first = yield* run(TestOptions.make({ ...settings, seed: "0" }))
  while (!shows(first)) {
    first = yield* run(TestOptions.make({ ...settings, seed: String(++seed) }))
  }
  return yield* Shrink.shrink(first, {
    name: finds,
    atMost,
    isRepeatable: true,
    ...others,
    workload: workloads[workload],
    run: (options) =>
      Effect.catchCause(run(options), () => Effect.succeed({ options, record: first.record, anomalies: [] }))
  })
})
