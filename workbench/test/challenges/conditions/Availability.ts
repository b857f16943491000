/** A request succeeds unless something that it needs has been struck, and within a stated time after that. */
import type { Needs } from "../../../../src/challenges/Promises.ts"
import type { Outcome } from "./Outcome.ts"
import { disturbedUntil } from "./Reach.ts"
import type { Request } from "./Witness.ts"

/** A request that begins this long after the trouble succeeds. */
const succeedWithinSeconds = 8

/** The load goes on until all requests of this many seconds have succeeded. */
const provingSeconds = 2

type Run = Pick<Outcome, "subject" | "conditions" | "requests">

export const problems = (run: Run): ReadonlyArray<string> => {
  const promised = run.requests.filter((request) => dueFrom(run, request) < Infinity)
  const end = Math.max(run.conditions.load.seconds, run.requests.at(-1)?.seconds ?? 0)
  const lastSecond = promised.filter(({ seconds }) => seconds >= end - 1)
  const failed = run.subject.strategy.races
    ? lastSecond.find(() => lastSecond.every(hasFailed))
    : [...promised.filter((request) => request.seconds > dueFrom(run, request)), ...lastSecond].find(hasFailed)
  return failed === undefined
    ? []
    : [`${dueFrom(run, failed) < 0 ? "needless failure" : "no recovery"}: ${describe(failed)}`]
}

/** Whether the load has shown that the cluster is well, or that it has not recovered in time. */
export const isDecided = (run: Run, now: number): boolean => {
  const { bursts, latencyMillis, load, trouble } = run.conditions
  const since = now - load.seconds
  if (since < provingSeconds) {
    return since >= 0 && bursts.length === 0 && trouble.kinds.length === 0
  }
  // A request that has waited for ten hops may still fail, and then the load must not have ended.
  const usualSeconds = Math.max(0.25, latencyMillis / 100)
  const isDoubtful = ({ outcome, seconds }: Request) =>
    outcome === "pending" ? seconds < now - usualSeconds : outcome !== "answered" && seconds > now - provingSeconds
  return (
    since >= succeedWithinSeconds + provingSeconds ||
    !run.requests.some((request) => isDoubtful(request) && dueFrom(run, request) < Infinity)
  )
}

/** The time from which such a request has to succeed. */
const dueFrom = (run: Run, request: Request): number =>
  disturbedUntil(run.conditions, request.node, needsOf(run, request), request.ended) + succeedWithinSeconds

const needsOf = ({ conditions, subject: { challenge, strategy } }: Run, { kind }: Request): Needs => [
  ...strategy.needs[kind],
  ...(conditions.durability === "replicated" ? (["a peer"] as const) : []),
  // A node may have to fetch its data when it starts.
  ...(conditions.trouble.isWarm || challenge.flags.availability === "total" ? [] : strategy.readAge.through)
]

const hasFailed = ({ outcome }: Request): boolean => outcome !== "answered" && outcome !== "pending"

const describe = ({ node, outcome, seconds, type }: Request): string =>
  `${type} at ${node} at ${seconds.toFixed(2)} s got ${typeof outcome === "string" ? outcome : `${outcome._tag}, ${outcome.text}`}`
