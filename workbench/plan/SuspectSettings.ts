/** Remarks on a setting that may have caused a failure, although the node is right. */
import { Duration } from "effect"
import { challenges, find } from "../../src/challenges/registry.ts"
import { figures, type LimitResult } from "../run/Figures.ts"
import { defaults, strictDefaults } from "../run/TestOptions.ts"
import type { TestResult } from "../run/TestResult.ts"
import { isShortened } from "./OfficialLimits.ts"
import type { TestPlan } from "./TestPlan.ts"
import * as Variants from "./Variants.ts"

/** The result of a run, and whether a node that seemed silent replied too late, although no fault delayed it. */
interface Judgement {
  readonly result: TestResult
  readonly hasLateReply: boolean
}

/** The remarks on the settings of a plan, given the judgement of its run. */
export const remarks = (plan: TestPlan, judgement: Judgement): ReadonlyArray<string> => [
  ...addedLatency(plan, judgement),
  ...shortRun(plan.challenge, Duration.toSeconds(plan.options.timeLimit), judgement.result.limits),
  ...longRecovery(plan, judgement.result.limits)
]

/** Names the time limit if a shortened run of a challenge has missed the limit of messages. */
export const shortRun = (
  id: string | null,
  seconds: number,
  limits: ReadonlyArray<LimitResult>
): ReadonlyArray<string> => {
  const challenge = find(id ?? "")
  return challenge !== undefined && isShortened(challenge, seconds) && hasTooManyMessages(limits)
    ? [
        `--time-limit ${seconds} is shorter than the official ${challenge.flags.timeLimit} s, ` +
          "and a short run overstates messages that are sent on a timer."
      ]
    : []
}

/** Names the time for recovery if it is longer than Maelstrom's, and the run has missed the limit of messages. */
const longRecovery = ({ options }: TestPlan, limits: ReadonlyArray<LimitResult>): ReadonlyArray<string> => {
  const [seconds, official] = [Duration.toSeconds(options.recovery), Duration.toSeconds(defaults.recovery)]
  return seconds > official && hasTooManyMessages(limits)
    ? [
        `--recovery ${seconds} is longer than the official ${official} s, ` +
          "and a long recovery overstates messages that are sent on a timer."
      ]
    : []
}

const hasTooManyMessages = (limits: ReadonlyArray<LimitResult>): boolean =>
  limits.some(({ id, measured, ok }) => id === "serverMessagesPerOperation" && measured !== undefined && !ok)

/** Names a latency above the official one if a reply came too late. A node in a deadlock sends no reply at all. */
const addedLatency = (plan: TestPlan, { hasLateReply, result }: Judgement): ReadonlyArray<string> => {
  const { options, strict, workload } = plan
  const millis = Duration.toMillis(options.latency)
  if (result.valid || !hasLateReply || millis === 0 || isWithinOfficialLatency(plan, millis)) {
    return []
  }
  // Messages with priorities have no latencies, and only messages between servers get them.
  if (options.changePoints !== undefined || (figures(workload, result.results).serverMessagesPerOperation ?? 0) === 0) {
    return []
  }
  if (strict && millis === Duration.toMillis(strictDefaults(options.nodeCount, false).latency!)) {
    return [`--strict adds ${millis} ms of latency, so a long series of calls can time out (--latency 0 adds none).`]
  }
  // A plan does not record whether the user has typed its latency, or a search has chosen a harmless one.
  return Variants.canHave(plan)
    ? []
    : [`--latency ${millis} is not the official latency, and a long series of calls can time out under it.`]
}

/**
 * Whether the plan's challenge has at least this latency. If the plan names none, a challenge of its workload must have
 * exactly this latency, because a latency below that of 3d is still above that of 3b.
 */
const isWithinOfficialLatency = ({ challenge, workload }: TestPlan, millis: number): boolean =>
  challenge === null
    ? challenges.some((each) => each.workload === workload && each.flags.latency === millis)
    : millis <= (find(challenge)?.flags.latency ?? 0)
