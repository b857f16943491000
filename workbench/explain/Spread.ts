/** How the values of a set spread through a cluster, for pictures. */
import { canonical } from "../data/JsonValue.ts"
import { append } from "../data/MultiMap.ts"
import type { Call } from "../record/History.ts"
import { contentOf, isBetweenServers, type Traced } from "../record/Trace.ts"
import { endOf, index, type Run, type Setting } from "./IndexedRun.ts"

/**
 * How one value spread.
 * - `had`: the node that was sent the value, and the nodes that returned it, each with a time in nanoseconds. The time
 *   is an estimate: the arrival of the first message that mentions the value, or else the first read that returned it.
 * - `lacked`: the nodes whose last read lacks the value.
 */
export interface Spread {
  readonly write: Call
  readonly value: unknown
  readonly had: ReadonlyArray<readonly [node: string, since: number]>
  readonly lacked: ReadonlyArray<string>
}

/** The spread of all values that have no key. */
export const of = (setting: Setting): ReadonlyArray<Spread> => {
  const run = index(setting)
  return ofWrites(run, run.calls)
}

export const ofWrites = (run: Run, calls: ReadonlyArray<Call>): ReadonlyArray<Spread> => {
  const writes = calls.filter((call) => valueOf(run, call) !== undefined)
  const texts = new Set(writes.map((write) => canonical(valueOf(run, write))))
  const mentions = new Map<string, Array<Traced>>()
  for (const traced of writes.length === 0 ? [] : run.trace.messages.filter(isBetweenServers)) {
    for (const text of new Set(contentOf(traced).match(/-?\b\d+\b/g))) {
      if (texts.has(text)) {
        append(mentions, `${traced.message.dest} ${text}`, traced)
      }
    }
  }
  const reads = Map.groupBy(
    run.calls.filter(({ completion }) => completion?.type === "ok" && Array.isArray(completion.value)),
    run.nodeOf
  )
  // A history that names no nodes has a node for each process.
  const nodes = [...new Set([...run.nodes, ...writes.map(run.nodeOf), ...reads.keys()])]
  return writes.map((write): Spread => {
    const [value, began] = [valueOf(run, write), write.invocation.time]
    const shows = ({ completion }: Call) => (completion!.value as ReadonlyArray<unknown>).includes(value)
    const had = nodes.flatMap((node) => {
      const later = reads.get(node)?.filter((read) => endOf(read) >= began) ?? []
      const first = later.findIndex(shows)
      if (node === run.nodeOf(write) || first < 0) {
        return node === run.nodeOf(write) ? [[node, run.requestsOf(write)[0]?.received ?? began] as const] : []
      }
      const after = Math.max(began, later[first - 1]?.invocation.time ?? 0)
      const news = mentions
        .get(`${node} ${canonical(value)}`)
        ?.filter(({ received = -1, sent }) => sent >= began && received >= after)
      return [
        [node, (news ?? []).reduce((least, { received }) => Math.min(least, received!), endOf(later[first]!))] as const
      ]
    })
    return {
      write,
      value,
      had,
      lacked: nodes.filter((node) => reads.has(node) && !shows(reads.get(node)!.at(-1)!))
    }
  })
}

const valueOf = ({ workload }: Run, { invocation }: Call): unknown => {
  const [only, ...others] = workload.written?.(invocation) ?? []
  return only?.key === undefined && others.length === 0 ? only?.value : undefined
}
