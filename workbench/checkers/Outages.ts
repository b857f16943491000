/** Finds periods in which a cluster that needs only a majority served no request, although it had a majority. */
import { Array } from "effect"
import { list } from "../data/list.ts"
import { firstWhere } from "../data/Sorted.ts"
import { isStandstill, linksOf, type Period, periods } from "../record/FaultsInForce.ts"
import { allNodes, calls, type ClientBinding, completions, type History, nodeName } from "../record/History.ts"
import { failedCondition, recoveryNanos } from "./Composite.ts"

/**
 * One sentence about the longest such period after the first fault. It counts if requests to the majority still failed
 * after the nodes had had {@link recoveryNanos} to elect a leader.
 */
export const remarks = (history: History, binding: ClientBinding): ReadonlyArray<string> => {
  const [faults, nodes] = [periods(history), allNodes(binding)]
  if (faults.length === 0 || nodes.length < 2 || faults.some((fault) => fault.nodes.some((n) => !nodes.includes(n)))) {
    return []
  }
  // The refusal of a cas, or of a missing key, is an answer too.
  const successes = completions(history).filter((entry) => entry.type === "ok" || failedCondition(entry))
  const changes = faults.flatMap(({ from, struckAt, to }) => [from, struckAt, to ?? from])
  const times = [...changes, ...successes.map(({ time }) => time), history.at(-1)!.time]
    .filter((time) => time >= faults[0]!.from)
    .toSorted((left, right) => left - right)
  const all = calls(history)
  const outages = Array.zip(times, times.slice(1)).flatMap(([from, to]) => {
    const majority = to - from > recoveryNanos ? majorityOf(nodes, faults, from, to) : []
    const begunAt = (time: number) => firstWhere(all, ({ invocation }) => invocation.time >= time)
    const failed = (majority.length === 0 ? [] : all.slice(begunAt(from + recoveryNanos), begunAt(to))).filter(
      ({ completion, invocation }) => (completion?.time ?? to) < to && majority.includes(nodeName(invocation, binding))
    )
    return failed.length < minFailures ? [] : { from, to, majority }
  })
  const [longest, ...others] = outages.toSorted((left, right) => right.to - right.from - (left.to - left.from))
  return longest === undefined
    ? []
    : [
        `Nothing succeeded from ${Math.ceil(longest.from / 1e8) / 10} s to ${Math.floor(longest.to / 1e8) / 10} s, ` +
          `although ${list(longest.majority)} reached each other` +
          `${others.length === 0 ? "" : ` (the longest of ${outages.length} such periods)`}.`
      ]
}

const minFailures = 3

/**
 * A majority of running nodes with no cut link between them. Empty if a greedy search finds none, or if a fault of
 * another kind was in force, since that fault may have stopped any node.
 */
const majorityOf = (nodes: ReadonlyArray<string>, faults: ReadonlyArray<Period>, from: number, to: number) => {
  const inForce = faults.filter((fault) => fault.from < to && (fault.to ?? Infinity) > from)
  if (!inForce.every((fault) => isStandstill(fault) || fault.effect === "isolated")) {
    return []
  }
  const running = nodes.filter((node) => !inForce.some((fault) => isStandstill(fault) && fault.nodes.includes(node)))
  const cut = new Set(inForce.flatMap(linksOf).flatMap(([src, dest]) => [`${src} ${dest}`, `${dest} ${src}`]))
  const groupOf = (first: string) => {
    const group = [first]
    for (const node of running) {
      if (group.every((other) => other !== node && !cut.has(`${node} ${other}`))) {
        group.push(node)
      }
    }
    return group
  }
  const majority = running.map(groupOf).find((group) => 2 * group.length > nodes.length) ?? []
  return nodes.filter((node) => majority.includes(node))
}
