/**
 * The writes that a run may lose, as `Guarantees.ofLevels` declares, and the history without the writes that it did
 * lose.
 */
import { Record } from "effect"
import type { WorkloadName } from "../../../src/challenges/Official.ts"
import { ofLevels } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { calls, type History, type Operation } from "../../record/History.ts"
import type { Outcome } from "./Outcome.ts"
import { nodeInCharge } from "./Reach.ts"
import { hasLeader } from "./Subjects.ts"

type Run = Pick<Outcome, "subject" | "conditions" | "crashes">

/** Whether enough of the nodes that are sure to hold a write have lost their data since the write began. */
export const mayLose = (run: Run, write: { node: NodeId; log?: string | undefined; began: number }): boolean => {
  const { conditions, subject } = run
  const erased = new Set(erasures(run).flatMap(({ node, seconds }) => (seconds >= write.began ? [node] : [])))
  const { kinds } = conditions.trouble
  // A node that has recovered holds its writes again, so only erasures that overlap add up.
  const atOnce = kinds.includes("overlappingRestarts") || kinds.includes("crashStop") ? erased.size : 1
  const holder = nodeInCharge(conditions, subject.strategy.needs.write, write.node, write.log)
  return !hasLeader(subject) && erased.has(holder) && atOnce >= ofLevels[conditions.durability].holders
}

/** Whether a node has started empty between two times, at a level that allows it to answer reads in that state. */
export const hasStartedEmpty = (run: Run, node: string, from: number, to: number): boolean =>
  ofLevels[run.conditions.durability].startsEmpty &&
  erasures(run).some((crash) => crash.node === node && from <= crash.seconds && crash.seconds <= to)

/** A sum that some node has shown since the last erasure has survived, so no final read may be lower. */
export const shrunkSums = (run: Outcome): ReadonlyArray<string> => {
  const lastErasure = erasures(run).at(-1)?.seconds ?? -Infinity
  const sums = run.sightings.filter(({ began, view }) => view.isSum && began > lastErasure)
  const finals = sums.filter(({ began }) => began >= run.finalSeconds)
  return finals.flatMap(({ node, view }) => {
    const higher = sums.find(
      (one) => one.ended < run.finalSeconds && one.view.of === view.of && view.lacks!(one.view.shows[0]!, () => false)
    )
    return higher === undefined
      ? []
      : [`${view.of} ends as ${view.shows} at ${node}, but ${higher.node} has shown ${higher.view.shows}`]
  })
}

/** The crashes that have taken a node's data away. */
const erasures = ({ conditions: { durability, trouble }, crashes, subject }: Run): Run["crashes"] => {
  const down = new Set(trouble.lasting.flatMap((fault) => fault.down))
  return crashes.filter(({ node }) => !subject.strategy.survivesCrash && (durability !== "synced" || down.has(node)))
}

/**
 * The history in which every lost write has an unknown outcome, and was never read. A write is lost if it may be, and
 * no read has shown it since the last erasure. So a checker still demands every write that some node has.
 */
export const withoutLost = (run: Outcome): History => {
  const { conditions, history, subject } = run
  const format = formats[subject.challenge.workload]
  const lastErasure = erasures(run).at(-1)?.seconds
  if (format === undefined || lastErasure === undefined) {
    return history
  }
  const surviving = new Set(
    calls(history).flatMap(({ completion, invocation }) =>
      completion?.type === "ok" && invocation.time / 1e9 > lastErasure ? format.shown(completion) : []
    )
  )
  const lost = new Set<string>()
  const unsure = new Set<Operation | undefined>()
  for (const { completion, invocation } of calls(history)) {
    const node = conditions.nodes[invocation.process % conditions.nodes.length]!
    for (const { log, name } of format.written(invocation)) {
      if (!surviving.has(name) && mayLose(run, { node, log, began: invocation.time / 1e9 })) {
        lost.add(name)
        unsure.add(completion)
      }
    }
  }
  const rewrite = (entry: Operation): Operation => ({
    ...entry,
    value: format.hide?.(entry, lost) ?? entry.value,
    type: unsure.has(entry) ? "info" : "ok"
  })
  return history.map((entry) => (entry.type === "ok" ? rewrite(entry) : entry))
}

/** How the entries of a workload name their writes. */
interface Format {
  written(invocation: Operation): ReadonlyArray<{ readonly name: string; readonly log?: string }>
  /** The writes that a successful entry has read. */
  shown(entry: Operation): ReadonlyArray<string>
  /** The value of a successful entry without these writes, if it has read a collection of writes. */
  hide?(entry: Operation, lost: ReadonlySet<string>): unknown
}

type List = ReadonlyArray<any>

const ofSet: Format = {
  written: ({ f, value }) => (f === "read" ? [] : [{ name: String(value) }]),
  shown: ({ f, value }) => (f === "read" ? (value as List).map(String) : []),
  hide: ({ f, value }, lost) => (f === "read" ? (value as List).filter((one) => !lost.has(String(one))) : value)
}

/** A sum does not show which additions it includes, so {@link shrunkSums} demands those that have survived. */
const ofCounter: Format = {
  written: ({ f, index }) => (f === "add" ? [{ name: String(index) }] : []),
  shown: () => []
}

const logsOf = ({ f, value }: Operation): Record<string, List> => (f === "poll" ? (value as List)[0][1] : {})

const ofLogs: Format = {
  written: ({ f, value }) =>
    f === "send" ? (value as List).map(([, log, record]) => ({ name: `${log} ${record}`, log })) : [],
  shown: (entry) =>
    Object.entries(logsOf(entry)).flatMap(([log, records]) => records.map(([, record]) => `${log} ${record}`)),
  hide: (entry, lost) => {
    const logs = Record.map(logsOf(entry), (records, log) => records.filter(([, one]) => !lost.has(`${log} ${one}`)))
    return entry.f === "poll" ? [["poll", logs]] : entry.value
  }
}

/** A read returns one value of a register, and all values of a list. */
const ofTransactions: Format = {
  written: ({ value }) => (value as List).flatMap(([f, key, one]) => (f === "r" ? [] : [{ name: `${key} ${one}` }])),
  shown: ({ value }) =>
    (value as List).flatMap(([f, key, read]) => (f === "r" ? [read].flat().map((one) => `${key} ${one}`) : [])),
  hide: ({ value }, lost) =>
    (value as List).map(([f, key, read]) => [
      f,
      key,
      Array.isArray(read) ? read.filter((one) => !lost.has(`${key} ${one}`)) : read
    ])
}

/** The other workloads have no data, or keep it in a store or in Raft. */
const formats: { readonly [Name in WorkloadName]?: Format } = {
  broadcast: ofSet,
  "g-set": ofSet,
  "g-counter": ofCounter,
  "pn-counter": ofCounter,
  kafka: ofLogs,
  "txn-rw-register": ofTransactions,
  "txn-list-append": ofTransactions
}
