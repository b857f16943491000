/** Derives the data of a report page from what a run has left behind. */
import { Predicate } from "effect"
import { truncate } from "../../../src/protocol/Text.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { prefixOf } from "../../engine/collections/GrowingList.ts"
import { pair } from "../../engine/evidence/Transfers.ts"
import * as Finding from "../../engine/findings/Finding.ts"
import { allNodes, calls, type ClientBinding, type History, nodeIndex, nodeName } from "../../engine/history/History.ts"
import * as FaultsInForce from "../../engine/nemesis/FaultsInForce.ts"
import { type Journal, type NumberedMessage, SentMessage } from "../../engine/network/Journal.ts"
import { isClient } from "../../engine/network/Network.ts"
import type { Watch } from "../../engine/nodes/guest/Watch.ts"
import { epochMillis } from "../../engine/simulation/VirtualTime.ts"
import { makeStrip } from "../strip/makeStrip.ts"
import {
  bodyLength,
  type Cut,
  type FinalRead,
  type Logs,
  type Operations,
  type PageData,
  type Reads,
  type Summary
} from "./PageData.ts"

/** What a run has left behind. */
export interface Run extends ClientBinding {
  readonly history: History
  readonly journal: Journal
  readonly originNanos: number
  /** The log lines of each node, if the nodes had the clock of the run. */
  readonly logs?: { readonly [node: string]: ReadonlyArray<string> }
  /** The script of its clients, if they had one. */
  readonly operations?: ReadonlyArray<unknown> | undefined
  readonly watch?: Watch
}

/**
 * The maximum number of characters of all bodies, and of all log lines. Porcupine's users complain of pages of 1.5 GB.
 */
const maxBodies = 12_000_000
const maxLines = 2_000_000

/** The data of a run's page. */
export const make = (summary: Summary, run: Run): PageData => {
  const transfers = pair(run.journal, run.originNanos)
  const nodes = allNodes(run)
  const others = new Set<NodeId>()
  for (const { message } of transfers) {
    others.add(message.src).add(message.dest)
  }
  const parties: ReadonlyArray<string> = [
    ...new Set<string>([...nodes, ...[...others].filter((name) => !isClient(name)), ...[...others].filter(isClient)])
  ]
  const placeOf = new Map(parties.map((name, index) => [name, index]))
  let room = maxBodies
  let shortened = 0
  const bodyOf = (message: NumberedMessage): string => {
    const text = startOf(message, bodyLength + 1)
    const kept = room > 0 ? text.slice(0, bodyLength + 1) : ""
    shortened += kept.length > bodyLength || kept.length < text.length ? 1 : 0
    room -= kept.length
    return kept
  }
  const faults = { faults: faultsOf(run), cuts: cuts(run.history) }
  const problem = Finding.first(summary)
  const evidence = problem ?? summary.example
  const strip = evidence && makeStrip({ ...run, ...faults, nodes }, evidence, problem !== undefined)
  return {
    summary,
    parties,
    nodeCount: nodes.length,
    messages: {
      id: transfers.map(({ message }) => message.id),
      src: transfers.map(({ message }) => placeOf.get(message.src)!),
      dest: transfers.map(({ message }) => placeOf.get(message.dest)!),
      sent: transfers.map(({ sent }) => micros(sent)),
      took: transfers.map(({ received, sent }) => (received === undefined ? -1 : micros(received - sent))),
      body: transfers.map(({ message }) => bodyOf(message))
    },
    operations: operationsOf(run),
    reads: reads(run.history),
    logs: logs(run, placeOf),
    ...faults,
    ...(strip && { strip }),
    finalReads: finalReads(run),
    shortened
  }
}

/** The operations of a history. `node` is an index of `parties` as well, because nodes come first there. */
export const operationsOf = (run: ClientBinding & { readonly history: History }): Operations => {
  const all = calls(run.history)
  return {
    node: all.map(({ invocation }) => nodeIndex(invocation, run)),
    client: all.map(({ invocation }) => invocation.process % run.concurrency),
    began: all.map(({ invocation }) => micros(invocation.time)),
    took: all.map(({ completion, invocation }) =>
      completion === undefined ? -1 : micros(completion.time - invocation.time)
    ),
    outcome: all.map(({ completion }) =>
      completion === undefined || completion.type === "invoke" ? "info" : completion.type
    ),
    f: all.map(({ invocation }) => invocation.f)
  }
}

/** All faults of a history. */
export const faultsOf = (run: ClientBinding & { readonly history: History }): PageData["faults"] =>
  FaultsInForce.make(run.history)({
    from: Number.NEGATIVE_INFINITY,
    to: Number.POSITIVE_INFINITY,
    nodes: new Set(allNodes(run))
  })

const cuts = (history: History): ReadonlyArray<Cut> => {
  const found: Array<Cut> = []
  const current = new Map<string, number>()
  for (const { f, process, time, value } of history) {
    const name = f.replace(/^\w+-/, "")
    if (process !== "nemesis") {
      continue
    }
    if (f.startsWith("start-") && Array.isArray(value) && value[0] === "isolated") {
      const grudge = value[1] as { readonly [dest: string]: ReadonlyArray<string> }
      const links = Object.entries(grudge).flatMap(([dest, sources]) => sources.map((src) => [dest, src] as const))
      current.set(name, found.length)
      found.push({ from: time / 1000, links })
    } else if (f.startsWith("stop-") && value !== null && current.has(name)) {
      const index = current.get(name)!
      found[index] = { ...found[index]!, to: time / 1000 }
      current.delete(name)
    }
  }
  return found
}

const micros = (nanos: number): number => Math.round(nanos / 1000)

const startOf = (message: NumberedMessage, length: number): string =>
  message instanceof SentMessage ? message.start(length) : JSON.stringify(message.body)

/** Successful reads of a whole set: reads without arguments that returned a list of plain values. */
const setReads = (history: History) =>
  calls(history).flatMap(({ completion, invocation }) => {
    const size =
      Array.isArray(invocation.value) || completion?.type !== "ok" || completion.f !== "read"
        ? undefined
        : (prefixOf(completion)?.length ?? sizeOf(completion.value))
    return size === undefined ? [] : [{ completion: completion!, size }]
  })

/** The length of a list of plain values; undefined for any other value. */
const sizeOf = (value: unknown): number | undefined =>
  Array.isArray(value) && value.every(isPlain) ? value.length : undefined

const reads = (history: History): Reads => {
  const found = setReads(history)
  return {
    at: found.map(({ completion }) => micros(completion.time)),
    size: found.map(({ size }) => size)
  }
}

/** Log lines that begin with a time, as our own nodes write them. */
const logs = ({ logs = {}, originNanos }: Run, placeOf: ReadonlyMap<string, number>): Logs => {
  const lines = Object.entries(logs)
    .flatMap(([node, all]) =>
      all.map((line) => {
        const [, time, text = ""] = /^timestamp=(\S+) (.*)/s.exec(line) ?? []
        const nanos = (Date.parse(time ?? "") - epochMillis) * 1e6 - originNanos
        return { node: placeOf.get(node) ?? 0, at: micros(nanos), text: truncate(text, bodyLength) }
      })
    )
    .filter(({ at }) => !Number.isNaN(at))
    .toSorted((left, right) => left.at - right.at)
  let room = maxLines
  const shown = lines.filter(({ text }) => (room -= text.length) > 0)
  return {
    node: shown.map(({ node }) => node),
    at: shown.map(({ at }) => at),
    text: shown.map(({ text }) => text)
  }
}

const finalReads = (run: Run): ReadonlyArray<FinalRead> => {
  const byNode = new Map<string, FinalRead>()
  for (const { completion } of setReads(run.history)) {
    if (completion.final === true) {
      const node = nodeName(completion, run)
      byNode.set(node, { node, values: completion.value as FinalRead["values"] })
    }
  }
  return [...byNode.values()].toSorted((left, right) => left.node.localeCompare(right.node, "en", { numeric: true }))
}

const isPlain = (value: unknown): value is string | number => Predicate.isNumber(value) || Predicate.isString(value)
