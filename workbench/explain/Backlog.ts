/** Finds a node that stores the additions to a counter more slowly than it acknowledges them. */
import { Array } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import { maxOf } from "../data/Extremes.ts"
import { canonical } from "../data/JsonValue.ts"
import { endOf, type Reason, type Run } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"
import * as Stores from "./Stores.ts"
import * as Suspects from "./Suspects.ts"

/**
 * Finds a node that had stored only its first additions when a final read was too low, and that still stored some in
 * the second half of the recovery.
 *
 * Nodes also raise locks and clocks in a store. So a key counts only if every write of the node raised it by exactly
 * the next of the node's additions, or the next several.
 */
export const find = (run: Run, anomaly: Anomaly, { answer }: Proof): Reason | undefined => {
  if (answer === undefined || Suspects.excess(run, anomaly) >= 0) {
    return undefined
  }
  const additions = run.calls.filter(
    ({ completion, invocation }) => completion?.type === "ok" && run.workload.added?.(invocation)
  )
  const late = (maxOf(additions.map(endOf)) + answer.sent) / 2
  const changes = Stores.accessesOf(run).filter(
    (access) => !access.isRead && access.answer.position < answer.position && increaseBy(access) !== 0
  )
  for (const own of Map.groupBy(changes, ({ asked, place }) => canonical([asked.message.src, place])).values()) {
    const { answer: reply, asked, place, value } = own.at(-1)!
    const node = asked.message.src
    const due = runningSums(
      additions
        .filter((call) => run.nodeOf(call) === node)
        .toSorted(
          (left, right) => (run.requestsOf(left)[0]?.receivedAt ?? 0) - (run.requestsOf(right)[0]?.receivedAt ?? 0)
        )
        .map(({ invocation }) => Number(run.workload.added!(invocation)))
    )
    const sums = runningSums(own.map(increaseBy))
    const [stored, acknowledged, possible] = [sums.at(-1)!, due.at(-1)!, new Set(due)]
    if (asked.sent > late && stored < acknowledged && sums.every((sum) => possible.has(sum))) {
      const last = { node, value: canonical(value), sent: asked.sent, at: reply.sent }
      return { cause: { kind: "backlog", ...place, last, stored, acknowledged }, messages: [asked] }
    }
  }
  return undefined
}

/** By how much a write raised the number of its key. NaN if one of the values is no number. */
const increaseBy = ({ last, value }: Stores.Access): number => {
  const before = last?.value ?? 0
  return typeof value === "number" && typeof before === "number" ? value - before : Number.NaN
}

const runningSums = (amounts: ReadonlyArray<number>): ReadonlyArray<number> =>
  Array.scan(amounts, 0, (sum, amount) => sum + amount)
