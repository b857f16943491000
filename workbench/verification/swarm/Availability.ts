/** A request succeeds unless something that it needs has been struck, and within a stated time after that. */
import { type Needs, ofLevels } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Outcome, Problem } from "./Outcome.ts"
import { disturbedUntil, nodeInCharge } from "./Reach.ts"
import type { Request } from "./Witness.ts"

/** A request that begins this long after the trouble succeeds. */
export const succeedWithinSeconds = 8

/** The load goes on until all requests of this many seconds have succeeded. */
const provingSeconds = 2

/** A load that goes on for this long after the trouble always shows whether the cluster has recovered in time. */
export const decidedWithinSeconds: number = succeedWithinSeconds + provingSeconds

type Run = Pick<Outcome, "subject" | "conditions" | "requests" | "crashes">

export const problems = (run: Outcome): ReadonlyArray<Problem> => [...duringLoad(run), ...afterHeal(run)]

const duringLoad = (run: Run): ReadonlyArray<Problem> => {
  const lastSecond = lastSecondOf(run)
  const isOverdue = (request: Request) => request.seconds > dueFrom(run, request) || lastSecond.includes(request)
  const failed = run.requests.find((request) => hasFailed(request) && isOverdue(request))
  return failed === undefined
    ? []
    : report(dueFrom(run, failed) < 0 ? "needless failure" : "no recovery", failed, lastSecond)
}

/** The final writes begin more than {@link succeedWithinSeconds} after the heal, so only a node that stays down excuses them. */
const afterHeal = (run: Outcome): ReadonlyArray<Problem> => {
  const due = run.finalWrites.filter((write) => dueFrom(healed(run), write) < Infinity)
  const failed = due.find(hasFailed)
  return failed === undefined ? [] : report("no recovery after the heal", failed, due)
}

/** A failed request breaks `availability`. If all of the `latest` requests have failed, `progress` is broken too. */
const report = (reason: string, failed: Request, latest: ReadonlyArray<Request>): ReadonlyArray<Problem> => {
  const isStuck = latest.length > 0 && latest.every(hasFailed)
  return [
    { check: "availability", text: `${reason}: ${describe(failed)}` },
    ...(isStuck ? [{ check: "progress", text: describe(latest[0]!) } as const] : [])
  ]
}

/** Whether the load has shown that the cluster is well, or that it has not recovered in time. */
export const isDecided = (run: Run, now: number): boolean => {
  const { bursts, latencyMillis, load, trouble } = run.conditions
  const since = now - load.seconds
  if (since < provingSeconds) {
    return since >= 0 && bursts.length === 0 && trouble.kinds.length === 0
  }
  // A request that has waited for ten hops is likely to fail, so the load goes on.
  const usualSeconds = Math.max(0.25, latencyMillis / 100)
  const isDoubtful = ({ outcome, seconds }: Request) =>
    outcome === "pending" ? seconds < now - usualSeconds : outcome !== "answered" && seconds > now - provingSeconds
  return (
    since >= decidedWithinSeconds ||
    !run.requests.some((request) => isDoubtful(request) && dueFrom(run, request) < Infinity)
  )
}

/** Whether one of the last requests has failed before recovery was due, so that the run leaves recovery open. */
export const hasEndedEarly = (run: Run): boolean =>
  lastSecondOf(run).some((request) => hasFailed(request) && request.seconds <= dueFrom(run, request))

/** Whether a node reaches the needs of a request once all links have healed, though another node may stay down. */
export const answersInTheEnd = (run: Run, node: NodeId, type: string, kind: Request["kind"] = "read"): boolean => {
  const times = { seconds: Infinity, ended: Infinity }
  return dueFrom(healed(run), { node, type, kind, log: undefined, outcome: "pending", ...times }) < Infinity
}

/** The run without its lasting cuts of links. */
const healed = (run: Run): Run => {
  const { trouble } = run.conditions
  const lasting = trouble.lasting.filter(({ kind }) => kind === "crashStop")
  return { ...run, conditions: { ...run.conditions, trouble: { ...trouble, lasting } } }
}

/** The requests of the load's last second whose nodes reach their needs. */
const lastSecondOf = (run: Run): ReadonlyArray<Request> => {
  const end = Math.max(run.conditions.load.seconds, run.requests.at(-1)?.seconds ?? 0)
  return run.requests.filter((request) => request.seconds >= end - 1 && dueFrom(run, request) < Infinity)
}

/** The time from which such a request has to succeed. */
const dueFrom = (run: Run, request: Request): number => {
  const { conditions, subject } = run
  const { ended, kind, log, node } = request
  const needs = [...subject.strategy.needs[kind], ...ofLevels[conditions.durability].needs]
  const inCharge = nodeInCharge(conditions, needs, node, log)
  const starting = [node, inCharge].map((one) => ({ node: one, inCharge, needs: startNeeds(run, one, request) }))
  const claims = [{ node, inCharge, needs }, ...starting.filter((claim) => claim.needs.length > 0)]
  return Math.max(...claims.map((claim) => disturbedUntil(conditions, claim, ended))) + succeedWithinSeconds
}

/**
 * The needs that a node still has to reach for a request, because it has not answered such a request since its start.
 */
const startNeeds = ({ conditions, crashes, requests, subject }: Run, node: NodeId, request: Request): Needs => {
  const { durability, trouble } = conditions
  const { needs, start } = subject.strategy
  const crashed = crashes.findLast((crash) => crash.node === node && crash.seconds <= request.ended)?.seconds
  const hasJournal = durability === "synced" && crashed !== undefined && trouble.beginning === "warm"
  const isNamed = start?.before.some((name) => name === request.kind || name === request.type)
  const ofStrategy = start !== undefined && isNamed && !(start.unlessJournal && hasJournal) ? start.needs : []
  const all = [...ofLevels[durability].startNeeds, ...ofStrategy]
  const provesStart = (other: Request) =>
    other.outcome === "answered" &&
    other.seconds > (crashed ?? -Infinity) &&
    other.ended <= request.seconds &&
    other.type === request.type &&
    other.kind === request.kind &&
    nodeInCharge(conditions, needs[other.kind], other.node, other.log) === node
  const hasStarted = () => (crashed === undefined && trouble.beginning === "warm") || requests.some(provesStart)
  return all.length === 0 || hasStarted() ? [] : all
}

const hasFailed = ({ outcome }: Request): boolean => outcome !== "answered" && outcome !== "pending"

const describe = ({ node, outcome, seconds, type }: Request): string =>
  `${type} at ${node} at ${seconds.toFixed(2)} s got ${typeof outcome === "string" ? outcome : `${outcome._tag}, ${outcome.text}`}`
