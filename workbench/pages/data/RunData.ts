/** Derives the data of a report page from the record of a run. */
import { Predicate, type Types } from "effect"
import { truncate } from "../../data/DisplayText.ts"
import { prefixOf } from "../../data/GrowingList.ts"
import * as Trace from "../../record/Trace.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
import { allNodes, calls, type ClientBinding, type History, nodeIndex, nodeName } from "../../record/History.ts"
import * as FaultsInForce from "../../record/FaultsInForce.ts"
import type { Journal } from "../../record/Journal.ts"
import { isClient } from "../../record/isClient.ts"
import type { Watch } from "../../world/guests/Watch.ts"
import { epochMillis } from "../../world/time/VirtualTime.ts"
import * as PageBodies from "./PageBodies.ts"
import { bodyLength, type Cut, inFlight, lost, type PageData, type Summary } from "./PageData.ts"
import * as Strip from "./Strip.ts"

export interface RecordedRun extends ClientBinding, Trace.Source {
  readonly history: History
  readonly journal: Journal
  readonly originNanos: number
  /** The log lines of each node, if the nodes used the clock of the run. */
  readonly logs?: { readonly [node: string]: ReadonlyArray<string> }
  readonly watch?: Watch
}

/** The maximum total length of log lines. */
const maxLines = 2_000_000

export const make = (summary: Summary, run: RecordedRun): PageData => {
  const { fateOf, messages: transfers } = Trace.make(run)
  const tookOf = (traced: Trace.Traced) =>
    traced.received !== undefined
      ? micros(traced.received - traced.sent)
      : fateOf(traced).kind === "lost"
        ? lost
        : inFlight
  const nodes = allNodes(run)
  const seen = [...new Set(transfers.flatMap(({ message }) => [message.src, message.dest]))]
  const parties = [...new Set<string>([...nodes, ...seen.filter((name) => !isClient(name)), ...seen])]
  const placeOf = new Map(parties.map((name, index) => [name, index]))
  const { bodies, shortened } = PageBodies.make(transfers.map(({ message }) => message))
  const reads = setReads(run.history)
  const finals = new Map(reads.flatMap(({ read }) => (read.final ? [[nodeName(read, run), read.value]] : [])))
  const finalReads = Array.from(finals, ([node, values]) => ({
    node,
    values: values as ReadonlyArray<string | number>
  })).toSorted((left, right) => left.node.localeCompare(right.node, "en", { numeric: true }))
  const evidence = Finding.first(summary) ?? summary.example
  const strip = evidence && Strip.make(evidence, { nodes, finalReads, watch: run.watch, pinpoint: summary.pinpoint })
  // The picture of the cluster is a better example than steps without lanes.
  const isShown = strip !== undefined && (strip.lanes.length > 0 || evidence !== summary.example)
  return {
    summary,
    parties,
    nodeCount: nodes.length,
    messages: {
      id: transfers.map(({ message }) => message.id),
      src: transfers.map(({ message }) => placeOf.get(message.src)!),
      dest: transfers.map(({ message }) => placeOf.get(message.dest)!),
      sent: transfers.map(({ sent }) => micros(sent)),
      took: transfers.map(tookOf),
      body: bodies
    },
    shortened,
    operations: operationsOf(run),
    reads: reads.map(({ read, size }) => ({ at: micros(read.time), size })),
    finalReads,
    logs: logsOf(run),
    faults: faultsOf(run),
    cuts: cutsOf(run.history),
    ...(isShown && { strip })
  }
}

export const operationsOf = (run: ClientBinding & { readonly history: History }): PageData["operations"] => {
  // The crash of a log's client is an operation without a request.
  const all = calls(run.history).filter(({ invocation }) => invocation.f !== "crash")
  return {
    node: all.map(({ invocation }) => (run.areNodesUnknown ? 0 : nodeIndex(invocation, run))),
    client: all.map(({ invocation }) => invocation.process % run.concurrency),
    began: all.map(({ invocation }) => micros(invocation.time)),
    took: all.map(({ completion, invocation }) => (completion ? micros(completion.time - invocation.time) : -1)),
    outcome: all.map(({ completion }) => (!completion || completion.type === "invoke" ? "info" : completion.type)),
    f: all.map(({ invocation }) => invocation.f)
  }
}

export const faultsOf = (run: ClientBinding & { readonly history: History }): PageData["faults"] =>
  FaultsInForce.make(run.history)({ from: -Infinity, to: Infinity, nodes: new Set(allNodes(run)) })

const cutsOf = (history: History): ReadonlyArray<Cut> => {
  const cuts: Array<Types.Mutable<Cut>> = []
  const current = new Map<string, number>()
  for (const { f, time, value } of history.filter(({ process }) => process === "nemesis")) {
    const name = f.replace(/^\w+-/, "")
    if (f.startsWith("start-") && Array.isArray(value) && value[0] === "isolated") {
      const grudge = value[1] as { readonly [dest: string]: ReadonlyArray<string> }
      const links = Object.entries(grudge).flatMap(([dest, sources]) => sources.map((src) => [dest, src] as const))
      current.set(name, cuts.length)
      cuts.push({ from: time / 1000, links })
    } else if (f.startsWith("stop-") && value !== null && current.has(name)) {
      cuts[current.get(name)!]!.to = time / 1000
      current.delete(name)
    }
  }
  return cuts
}

const micros = (nanos: number): number => Math.round(nanos / 1000)

/** Successful reads of a whole set: reads without arguments that returned a list of plain values. */
const setReads = (history: History) =>
  calls(history).flatMap(({ completion: read, invocation }) => {
    if (Array.isArray(invocation.value) || read?.type !== "ok" || read.f !== "read") {
      return []
    }
    const list = prefixOf(read) ?? (Array.isArray(read.value) && read.value.every(isPlain) ? read.value : undefined)
    return list === undefined ? [] : [{ read, size: list.length }]
  })

const isPlain = (value: unknown): boolean => Predicate.isNumber(value) || Predicate.isString(value)

/** The log lines that begin with a time, as those of our own nodes do, in order. */
const logsOf = ({ logs = {}, originNanos }: RecordedRun): PageData["logs"] => {
  let room = maxLines
  return Object.entries(logs)
    .flatMap(([node, lines]) =>
      lines.map((line) => {
        const [, time = "", text = ""] = /^timestamp=(\S+) (.*)/s.exec(line) ?? []
        const nanos = (Date.parse(time) - epochMillis) * 1e6 - originNanos
        return { node, at: micros(nanos), text: truncate(text, bodyLength) }
      })
    )
    .filter(({ at }) => !Number.isNaN(at))
    .toSorted((left, right) => left.at - right.at)
    .filter(({ text }) => (room -= text.length) > 0)
}
