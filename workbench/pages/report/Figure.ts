/** The figures of a run in plain words: "27.7 s until the slowest value was in every answer". */
import { duration } from "../story/Numbers.ts"
import type { PageData } from "./PageData.ts"

export interface Figure {
  readonly value: string
  /** What the value is a part of, or its limit. */
  readonly of?: string
  readonly meaning: string
}

export const make = (data: PageData): ReadonlyArray<Figure> => [
  ...values(data),
  // A single node has no other to send messages to.
  ...data.summary.figures.filter(({ name }) => data.nodeCount > 1 || name !== "msgs/op").flatMap(measured),
  ...messages(data),
  ...requests(data)
]

/** How many values nodes had in the end, and how many of them some node lacked. */
export const spread = ({ finalReads }: PageData): { readonly all: number; readonly missing: number } => {
  const holders = new Map<string | number, number>()
  for (const value of finalReads.flatMap(({ values }) => [...new Set(values)])) {
    holders.set(value, (holders.get(value) ?? 0) + 1)
  }
  return { all: holders.size, missing: [...holders.values()].filter((count) => count < finalReads.length).length }
}

/** The values that nodes had in the end, if clients asked for all of them. */
const values = (data: PageData): ReadonlyArray<Figure> => {
  const { all, missing } = spread(data)
  return all === 0
    ? []
    : missing === 0
      ? [{ value: String(all), meaning: "values, and every node has them all" }]
      : [{ value: String(missing), of: `of ${all}`, meaning: "values are missing on at least one node" }]
}

const meanings: { readonly [name: string]: string } = {
  "msgs/op": "messages between nodes for each request",
  "median ms": "until half of the values were in every answer",
  "max ms": "until the slowest value was in every answer"
}

const measured = ({ limit, name, unit, value }: PageData["summary"]["figures"][number]): ReadonlyArray<Figure> => {
  const inWords = (figure: number) => (unit === "ms" ? duration(figure) : String(Number(figure.toFixed(2))))
  const meaning = meanings[name]
  return meaning === undefined
    ? []
    : [{ value: inWords(value), ...(limit !== undefined && { of: `< ${inWords(limit)}` }), meaning }]
}

const messages = ({ messages: { took } }: PageData): ReadonlyArray<Figure> => {
  const lost = took.filter((each) => each < 0).length
  return lost === 0 ? [] : [{ value: String(lost), of: `of ${took.length}`, meaning: "messages did not arrive" }]
}

const requests = ({ operations }: PageData): ReadonlyArray<Figure> => {
  // Clients of a log crash, which is an operation without a request.
  const outcomes = operations.outcome.filter((_, index) => operations.f[index] !== "crash")
  const all = outcomes.length
  const count = (wanted: string) => outcomes.filter((each) => each === wanted).length
  const [ok, unknown] = [count("ok"), count("info")]
  return all === 0
    ? []
    : ok === all
      ? [{ value: "All", of: String(all), meaning: "requests were answered" }]
      : [
          { value: String(ok), of: `of ${all}`, meaning: "requests succeeded" },
          ...(unknown === 0 ? [] : [{ value: String(unknown), meaning: "requests were never answered" }])
        ]
}
