/** Explores the small test of a plan: runs it in every order in which the network may deliver its messages. */
import { Duration, Effect, Number, Schema, SubscriptionRef } from "effect"
import { invocations } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import * as CpuTime from "../world/time/CpuTime.ts"
import { explore } from "./explore.ts"
import type { TestPlan } from "../plan/TestPlan.ts"
import type { TestOptions } from "../run/TestOptions.ts"
import type { TestRecord } from "../run/TestProgram.ts"
import { judge } from "../run/TestResult.ts"
import { CannotRun, cannotRun } from "../plan/CannotRun.ts"
import { execute } from "../plan/execute.ts"

/** How often in one run messages are lost, nodes crash and time passes early; and the limit of CPU time. */
export const Bounds = Schema.Struct({
  drops: Schema.Int,
  crashes: Schema.Int,
  waits: Schema.Int,
  atMostMillis: Schema.Finite
})
export interface Bounds extends Schema.Schema.Type<typeof Bounds> {}

/** The numbers of `workbench/explore`, and the order of the first failing run. */
export const Explored = Schema.Struct({
  executions: Schema.Int,
  pruned: Schema.Int,
  isComplete: Schema.Boolean,
  isBounded: Schema.Boolean,
  cpuMillis: Schema.Finite,
  /** Whether nodes may send messages after the explored time. These always arrive in the order of sending. */
  sendsLater: Schema.Boolean,
  found: Schema.optionalKey(Schema.Struct({ schedule: Schema.Array(Schema.String) }))
})
export interface Explored extends Schema.Schema.Type<typeof Explored> {}

/** Explores until a run fails, while `progress` counts the orders that were tried. */
export const explorePlan = Effect.fn("explorePlan")(function* (
  plan: TestPlan,
  { atMostMillis, ...bounds }: Bounds,
  progress: SubscriptionRef.SubscriptionRef<number>
): Effect.fn.Return<Explored, CannotRun> {
  const { nodes } = plan
  if (nodes.kind !== "layer" && nodes.kind !== "guest") {
    return yield* cannotRun("only nodes in simulated time can be explored")
  }
  const usedMillis = yield* CpuTime.stopwatch
  let sendsLater = false
  const { found, ...explored } = yield* explore({
    ...bounds,
    atMost: Duration.millis(atMostMillis),
    run: Effect.fnUntraced(function* (order) {
      const record = yield* execute(plan, { order })
      yield* SubscriptionRef.update(progress, Number.increment)
      sendsLater ||= hasLaterMessages(plan.options, record)
      // With `schedule`, late messages explain requests that failed.
      const { anomalies, warnings } = judge(plan.workload, { ...plan.options, schedule: [] }, record, { strict: true })
      // With so few operations, all of them may fail, which says nothing about the order.
      return [...anomalies, ...warnings].filter(
        ({ name, operations }) => operations.length > 0 && name !== "never-succeeded"
      )
    })
  }).pipe(Effect.mapError(CannotRun.because))
  return { ...explored, sendsLater, cpuMillis: usedMillis(), ...(found && { found: { schedule: found.schedule } }) }
})

/**
 * Whether nodes sent each other messages between the explored time and the final operations. A run without final
 * operations ends too early to show this.
 */
const hasLaterMessages = (
  { nodeCount, operations = [] }: TestOptions,
  { history, journal, originNanos, recoveryMillis }: TestRecord
): boolean => {
  if (recoveryMillis === undefined) {
    return nodeCount > 1
  }
  const endNanos = originNanos + (invocations(history)[operations.length]?.time ?? Infinity)
  const beganNanos = endNanos - recoveryMillis * 1e6
  return journal.some(
    ({ event, message: { dest, src }, timeNanos }) =>
      event === "send" && timeNanos > beganNanos && timeNanos < endNanos && !isClient(src) && !isClient(dest)
  )
}
