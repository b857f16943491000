/** Decides whether the limits of a challenge hold in a run of the workbench, and says why they do not. */
import { Duration, Option } from "effect"
import type { Challenge } from "../../src/challenges/Challenge.ts"
import { challenges, find } from "../../src/challenges/registry.ts"
import * as TestFlags from "./test-flags/TestFlags.ts"
import type { TestPlan } from "./TestPlan.ts"

/** The flags that a user has typed. A stored run does not record them. */
type Typed = Partial<TestFlags.AllFlags> & { readonly search?: Option.Option<string> }

/**
 * Names the flags that turn off the limits of a challenge; undefined if the run has the official load and network.
 *
 * In a shortened run, even a flag with its official value turns them off. Such a run overstates the messages of a node
 * with a timer, so a short search with `--rate 100` would otherwise fail right nodes.
 */
export const turnedOffBy = (
  challenge: Challenge,
  { nodes, options, workload }: Pick<TestPlan, "nodes" | "options" | "workload">,
  typed: Typed
): string | undefined => {
  if (nodes.kind === "cluster") {
    return "--transport"
  }
  if (workload !== challenge.workload) {
    return "--workload"
  }
  if (options.nodeNames !== undefined) {
    return "--nodes"
  }
  const isShort = isShortened(challenge, Duration.toSeconds(options.timeLimit))
  const typedInShortRun = isShort ? TestFlags.excluding("limits", typed) : undefined
  return TestFlags.unofficial(options, challenge.flags) ?? (typedInShortRun && inShortRun(typedInShortRun))
}

/** Whether a shortened run lacks its limits only because a flag was typed with its official value. */
export const wasTurnedOffByTyping = (challenge: Challenge, plan: TestPlan): boolean =>
  plan.limits === null &&
  challenge.limits !== undefined &&
  isShortened(challenge, Duration.toSeconds(plan.options.timeLimit)) &&
  (turnedOffBy(challenge, plan, {}) ?? searchOf(plan, {})) === undefined

/** Whether a run of this many seconds is shorter than the official run. */
export const isShortened = ({ flags }: Challenge, seconds: number): boolean => seconds < flags.timeLimit

/** The cause if a flag with its official value has turned off the limits of a shortened run. */
export const inShortRun = (flag: string): string => `${flag} and a shorter --time-limit`

/** Remarks on the limits that these plans do not check, although they test their challenge or use its flags. */
export const remarks = (plans: ReadonlyArray<TestPlan>, typed: Typed = {}): ReadonlyArray<string> =>
  unchecked(challenges, (challenge) => {
    const own = plans.find((plan) => plan.challenge === challenge.id)
    if (own === undefined) {
      return plans.some((plan) => hasFlagsOf(challenge, plan)) ? "--workload alone; name the challenge too" : undefined
    }
    return own.limits === null ? (turnedOffBy(challenge, own, typed) ?? searchOf(own, typed)) : undefined
  })

/** The remark on the limits that the plan of a stored run does not check. Not every cause can be read from a plan. */
export const remarksOnStored = (plan: TestPlan | undefined): ReadonlyArray<string> => {
  const found = plan === undefined ? [] : remarks([plan])
  const challenge = find(plan?.challenge ?? "")
  if (found.length > 0 || plan?.limits !== null || challenge?.limits === undefined) {
    return found
  }
  const isShort = isShortened(challenge, Duration.toSeconds(plan.options.timeLimit))
  const rule = isShort ? ". With a shorter --time-limit, any flag of the load turns them off" : ""
  return [`the limits of ${challenge.id} are not checked, because the run was stored without them${rule}`]
}

/** One remark for each cause that turns off the limits of some of these challenges. */
export const unchecked = (
  tested: ReadonlyArray<Challenge>,
  causeOf: (challenge: Challenge) => string | undefined
): ReadonlyArray<string> => {
  const limited = tested.filter(({ limits }) => limits !== undefined)
  return [...Map.groupBy(limited, causeOf)].flatMap(([cause, some]) =>
    cause === undefined ? [] : `the limits of ${some.map(({ id }) => id).join(" and ")} are not checked with ${cause}`
  )
}

/** Whether a plan names no challenge, but has the flags of this one. Without limits, `--strict` adds clients. */
const hasFlagsOf = ({ flags, workload }: Challenge, { options, strict, ...plan }: TestPlan): boolean =>
  plan.challenge === null &&
  plan.workload === workload &&
  TestFlags.unofficial(strict ? { ...options, concurrency: options.nodeCount } : options, flags) === undefined

/** The flag of a search that has no official latencies or faults. */
const searchOf = ({ options }: TestPlan, { search = Option.none() }: Typed): string | undefined => {
  const chosen = Option.getOrUndefined(search) ?? TestFlags.flagsOfOptions(options)["search"]
  return chosen && `--search ${chosen}`
}
