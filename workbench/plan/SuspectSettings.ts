/** Remarks on a setting that may have caused a failure, although the node is right. */
import { Duration } from "effect"
import { find } from "../../src/challenges/registry.ts"
import { figures, type LimitResult } from "../run/Figures.ts"
import { strictDefaults } from "../run/TestOptions.ts"
import type { TestResult } from "../run/TestResult.ts"
import { isShortened } from "./OfficialLimits.ts"
import type { TestPlan } from "./TestPlan.ts"

/** The result of a run, and whether a node that seemed silent replied too late, although no fault delayed it. */
interface Judgement {
  readonly result: TestResult
  readonly hasLateReply: boolean
}

/** The remarks on the settings of a plan, given the judgement of its run. */
export const remarks = (plan: TestPlan, judgement: Judgement): ReadonlyArray<string> => [
  ...addedLatency(plan, judgement),
  ...shortRun(plan.challenge, Duration.toSeconds(plan.options.timeLimit), judgement.result.limits)
]

/** Names the time limit if a shortened run of a challenge has missed the limit of messages. */
export const shortRun = (
  id: string | null,
  seconds: number,
  limits: ReadonlyArray<LimitResult>
): ReadonlyArray<string> => {
  const challenge = find(id ?? "")
  const messages = limits.find((limit) => limit.id === "serverMessagesPerOperation")
  return challenge !== undefined && isShortened(challenge, seconds) && messages?.measured !== undefined && !messages.ok
    ? [
        `--time-limit ${seconds} is shorter than the official ${challenge.flags.timeLimit} s, ` +
          "and a short run overstates messages that are sent on a timer."
      ]
    : []
}

/** Names the latency of `--strict` if a reply came too late. A node in a deadlock sends no reply at all. */
const addedLatency = (
  { options, strict, workload }: TestPlan,
  { hasLateReply, result }: Judgement
): ReadonlyArray<string> => {
  if (!strict || result.valid || !hasLateReply) {
    return []
  }
  const millis = Duration.toMillis(strictDefaults(options.nodeCount, false).latency!)
  // Messages with priorities have no latencies, and only messages between servers get them.
  const isAdded = Duration.toMillis(options.latency) === millis && options.changePoints === undefined
  return isAdded && (figures(workload, result.results).serverMessagesPerOperation ?? 0) > 0
    ? [`--strict adds ${millis} ms of latency, so a long series of calls can time out (--latency 0 adds none).`]
    : []
}
