/** Notices a simulation that is far slower than real time, and names a faster way to test. */
import { Duration } from "effect"
import type { TestPlan } from "../../plan/TestPlan.ts"
import type { Progress } from "../../run/TestProgram.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { headOf } from "../../world/hosts/ProgramAdvice.ts"

/** Returns a function that takes each progress of a simulated test with its real time, and returns the remark once. */
export const watch = (plan: TestPlan): ((progress: Progress, nowMillis: number) => string | undefined) => {
  let since: { readonly seconds: number; readonly millis: number } | undefined
  let isSaid = false
  return ({ explaining, flood, operations, seconds, smallest }, millis) => {
    // Time stands still during a flood, which the line of progress names.
    if (isSaid || operations === 0 || (explaining ?? flood ?? smallest) !== undefined) {
      return undefined
    }
    since ??= { seconds, millis }
    const [simulated, real] = [seconds - since.seconds, (millis - since.millis) / 1000]
    if (real < measuredSeconds) {
      return undefined
    }
    since = { seconds, millis }
    isSaid = real > slowdown * simulated
    const pace = `the last ${simulated.toFixed(1)} s took ${Math.round(real)} s`
    return isSaid ? `the simulation is far slower than real time: ${pace}. ${alternative(plan)}` : undefined
  }
}

/** The real time over which the pace is measured. Only the recent pace counts, since a program may get ever slower. */
const measuredSeconds = 10

/** The number of real seconds for a simulated second above which a simulation is far slower than real time. */
const slowdown = 3

const alternative = ({ nodes, options, workload }: TestPlan): string => {
  const needsSimulation =
    options.nemesis.some((kind) => kind === "clock" || kind === "disk") ||
    (options.changePoints ?? options.schedule ?? options.interventions?.[0]) !== undefined
  if (nodes.kind !== "guest" || needsSimulation) {
    return "A lower --rate or --time-limit shortens the test."
  }
  const recovery = workloads[workload].finalGenerator === undefined ? Duration.zero : options.recovery
  const seconds = Math.ceil(Duration.toSeconds(Duration.sum(options.timeLimit, recovery)))
  const how = headOf(nodes.bin).startsWith("\0asm") ? "A native build" : "Without --simulated, the program"
  return `${how} runs as processes in real time, where the test takes about ${seconds} s.`
}
