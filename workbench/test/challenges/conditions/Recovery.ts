/** After the last fault and the last burst, requests succeed again within a stated time, and all copies agree. */
import { type Conditions, isCalm } from "./Conditions.ts"
import type { Outcome } from "./Outcome.ts"
import type { Subject } from "./Subjects.ts"
import type { Request } from "./Witness.ts"

/** A request that begins this long after the trouble succeeds. */
const succeedWithinSeconds = 8

/**
 * This long after the last request, all nodes have the same data. The heartbeats of Raft cost a run much time, so it
 * gets less, unless a node has only just returned.
 */
export const secondsToAgree = ({ claims }: Subject, { trouble }: Conditions): number =>
  claims.needsMajority && trouble.absence?.how !== "cut" ? 3 : 10

/** The load ends once all requests of this many seconds have succeeded. */
const provingSeconds = 2

type Load = Pick<Outcome, "subject" | "conditions" | "requests">

/** Whether the load has shown that the cluster is well, or that it has not recovered in time. */
export const isOver = (load: Load, now: number): boolean => {
  const { conditions } = load
  const since = now - conditions.load.seconds
  if (since < provingSeconds) {
    return since >= 0 && isCalm(conditions)
  }
  // A request that has waited for ten hops may still fail, and then the load must not have ended.
  const usualSeconds = Math.max(0.25, conditions.latencyMillis / 100)
  const isDoubtful = ({ outcome, seconds }: Request) =>
    outcome === "pending" ? seconds < now - usualSeconds : outcome !== "answered" && seconds > now - provingSeconds
  return since >= succeedWithinSeconds + provingSeconds || !promised(load).some(isDoubtful)
}

/** The seconds from the end of the trouble to the beginning of the last request that failed. */
const secondsToRecover = (load: Load): number =>
  Math.max(0, (promised(load).findLast(hasFailed)?.seconds ?? 0) - load.conditions.load.seconds)

export const problems = (run: Outcome): ReadonlyArray<string> => {
  const { conditions, copies, subject } = run
  const all = promised(run)
  const lastSecond = all.filter(({ seconds }) => seconds >= all.at(-1)!.seconds - 1)
  const isWell = subject.claims.races
    ? !lastSecond.every(hasFailed)
    : secondsToRecover(run) <= succeedWithinSeconds && !lastSecond.some(hasFailed)
  const failed = all.findLast(hasFailed)
  return [
    ...(isWell ? [] : [`no recovery: ${describe(failed!)}, and the trouble ended at ${conditions.load.seconds} s`]),
    ...copies
      .filter(({ answers }) => subject.claims.flaw === undefined && new Set(answers).size > 1)
      .map(
        ({ answers, read }) => `copies differ: ${read} gives ${answers.map((text) => text.slice(0, 200)).join(" | ")}`
      )
  ]
}

/** A node that is cut off from the others need not answer if it needs one of them. */
const promised = ({ conditions, requests, subject }: Load): ReadonlyArray<Request> => {
  const needsPeer = subject.claims.needsMajority || conditions.durability === "replicated"
  return needsPeer ? requests.filter(({ node }) => node !== conditions.trouble.absence?.node) : requests
}

export const hasFailed = ({ outcome }: Request): boolean => outcome !== "answered" && outcome !== "pending"

export const describe = ({ node, outcome, seconds, type }: Request): string =>
  `${type} at ${node} at ${seconds.toFixed(2)} s got ${typeof outcome === "string" ? outcome : `${outcome._tag}, ${outcome.text}`}`
