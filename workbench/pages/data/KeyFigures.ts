/** The figures of a run in plain words: "27.7 s until the slowest value was in every answer". */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { toNumber } from "../../data/JsonValue.ts"
import type { Figure } from "../../plan/ReportTable.ts"
import { isClient } from "../../record/isClient.ts"
import { duration } from "./Numbers.ts"
import { lost, type PageData } from "./PageData.ts"

export interface KeyFigure {
  readonly value: string
  /** The whole of which the value is a part, or its limit. */
  readonly of?: string
  readonly meaning: string
}

export const make = (data: PageData): ReadonlyArray<KeyFigure> => {
  const { nodeCount, operations, summary } = data
  const { all, missing, nodes } = spread(data)
  const isComplete = all > 0 && missing === 0 && nodes.length === nodeCount
  const losses = lossesOf(data)
  const requests = operations.outcome
  const { info: unanswered, ok = [] } = Object.groupBy(requests, (outcome) => outcome)
  const isPerfect = ok.length === requests.length
  return [
    isComplete && { value: String(all), meaning: "values, and every node has them all" },
    missing > 0 && part(missing, all, "values are missing on at least one node"),
    ...meaningful(summary.figures, nodeCount)
      .filter(({ name, unit }) => name in meanings && (unit !== "ms" || missing === 0))
      .map(measured),
    losses.count > 0 && part(losses.count, losses.of, "messages between servers were lost"),
    isPerfect && ok.length > 0 && { value: "All", of: String(ok.length), meaning: "requests were answered" },
    !isPerfect && part(ok.length, requests.length, "requests succeeded"),
    unanswered !== undefined && { value: String(unanswered.length), meaning: "requests have an unknown outcome" }
  ].filter((figure) => figure !== false)
}

/** The figures that pages show for a run. A single node sends no messages to other nodes. */
export const meaningful = (figures: ReadonlyArray<Figure>, nodeCount: number | null): ReadonlyArray<Figure> =>
  figures.filter(({ unit }) => unit !== "messages" || nodeCount !== 1)

const part = (count: number, of: number, meaning: string): KeyFigure => ({
  value: String(count),
  of: `of ${of}`,
  meaning
})

/** The number of lost messages, and of all messages between servers. Faults of the network spare those of clients. */
export const lossesOf = ({ messages: { dest, src, took }, parties }: PageData) => {
  const isServer = parties.map((name) => !isClient(name as NodeId))
  const between = took.filter((_, index) => isServer[src[index]!] && isServer[dest[index]!])
  return { count: between.filter((each) => each === lost).length, of: between.length }
}

/**
 * The number of values that are in a final read or lost, the number that some node lacks, and the values that each node
 * lacks. Only nodes with a final read count.
 */
export const spread = ({ finalReads, summary: { lostValues = [] } }: PageData) => {
  const all = new Set([...finalReads.flatMap(({ values }) => values), ...(finalReads.length > 0 ? lostValues : [])])
  const nodes = finalReads.map(({ node, values }) => {
    const known = new Set(values)
    return { node, lacks: [...all].filter((value) => !known.has(value)).toSorted((a, b) => toNumber(a) - toNumber(b)) }
  })
  return { all: all.size, missing: new Set(nodes.flatMap(({ lacks }) => lacks)).size, nodes }
}

const meanings: { readonly [name: string]: string } = {
  "msgs/op": "messages between nodes for each request",
  "median ms": "until half of the values were in every answer",
  "max ms": "until the slowest value was in every answer"
}

const measured = ({ limit, name, unit, value }: Figure): KeyFigure => {
  const inWords = (figure: number) => (unit === "ms" ? duration(figure) : String(Number(figure.toFixed(2))))
  return { value: inWords(value), ...(limit !== undefined && { of: `< ${inWords(limit)}` }), meaning: meanings[name]! }
}
