/**
 * The checker of sets judges the last successful read. If no final read succeeds, that is an early read, which a value
 * need not have reached yet.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import type { Fact } from "./Facts.ts"
import type { Run } from "./IndexedRun.ts"
import type { Spread } from "./Spread.ts"

/** Whether a value counts as lost because of an early read: the run has final reads, and none of them succeeded. */
export const isJudged = ({ calls, finalTime, isFinal }: Run, { finding }: Anomaly): boolean =>
  finding?.kind === "lost" &&
  finalTime < Infinity &&
  !calls.some((call) => isFinal(call) && call.completion?.type === "ok")

/** The fact that is listed below the steps if an early read {@link isJudged}. */
export const fact = "No final read succeeded, so the checker judged an earlier read."

/** Whether the early read was allowed to lack the value, because nothing shows that its node ever had that value. */
export const isAllowed = ({ finding }: Anomaly, spread: Spread | undefined, facts: ReadonlyArray<Fact>): boolean =>
  finding?.kind === "lost" &&
  finding.alike === undefined &&
  spread?.had.every(([node]) => node !== finding.node) === true &&
  !facts.some(({ kind }) => kind === "arrived" || kind === "forgotten")
