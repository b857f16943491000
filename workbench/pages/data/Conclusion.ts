/** The summary of a run: its verdict in a few words, the reason, and the cluster's final state. */
import { list } from "../../data/list.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
import * as Ending from "./Ending.ts"
import * as KeyFigures from "./KeyFigures.ts"
import type { PageData } from "./PageData.ts"
import * as Moment from "./Moment.ts"

export interface Conclusion {
  readonly isValid: boolean
  readonly headline: ReadonlyArray<Moment.Said>
  /** The finding, in a sentence or two. */
  readonly lead: string
  readonly moment: Moment.Moment
}

export const make = (data: PageData): Conclusion => {
  const { error = "Its error is in results.json.", figures, isValid, traffic, verdict } = data.summary
  const problem = Finding.first(data.summary)
  if (problem !== undefined) {
    const { had = [], lacked = [] } = Ending.of(data.finalReads, problem.about) ?? {}
    const nodes = [...had, ...lacked]
    return {
      isValid,
      // The headline of a warning alone would read like that of an invalid run.
      headline: [
        ...(isValid ? [{ text: "Valid, with a warning.", isBad: false }] : []),
        ...(lacked.length > 0
          ? Moment.headline(had.length, nodes.length)
          : [{ text: Finding.headline(problem), isBad: true }])
      ],
      lead: `${Finding.lead(problem)}${isValid ? " Here, only --strict fails the run for that." : ""}`,
      moment: lacked.length > 0 ? Moment.ending(nodes, had) : {}
    }
  }
  const { all, missing, nodes } = KeyFigures.spread(data)
  const knowing = all > 0 && missing === 0 ? nodes.map(({ node }) => node) : []
  const spread = knowing.length === data.nodeCount ? Moment.headline(knowing.length, knowing.length) : []
  const rest = { isValid, moment: Moment.ending(knowing, knowing) }
  if (isValid) {
    const { headline, shown } = Finding.passed(new Set(data.operations.f))
    return {
      ...rest,
      headline: spread.length > 0 ? spread : [{ text: headline, isBad: false }],
      lead: [`The checker agrees: ${shown}${losses(data)}.`, ...scoreOf(data.summary)].join(" ")
    }
  }
  const missed = figures.filter(({ limit, value }) => limit !== undefined && value >= limit)
  if (missed.length === 0) {
    return {
      ...rest,
      headline: [{ text: verdict === "unknown" ? "Nobody can tell." : "The test failed.", isBad: true }],
      lead: verdict === "unknown" ? "The run shows too little for a verdict." : error
    }
  }
  const text = missed.some(({ unit }) => unit === "ms") ? "Too late." : "Too many messages."
  return {
    ...rest,
    headline: [...spread, { text, isBad: true }],
    lead: [
      ...missed.map((figure) => (figure.unit === "messages" && traffic ? Finding.lead(traffic) : limitInWords(figure))),
      ...(traffic?.cause?.kind === "slow-route" ? [Finding.explanation(traffic)] : [])
    ].join(" ")
  }
}

/** The figures of a run beside their limits. */
const scoreOf = ({ figures }: PageData["summary"]): ReadonlyArray<string> => {
  const limited = figures.flatMap(({ limit, unit, value }) =>
    limit === undefined
      ? []
      : `${Number(value.toFixed(value < 1 ? 2 : 1))} of ${limit} ${unit === "ms" ? unit : "messages for each request"}`
  )
  return limited.length === 0 ? [] : [`Your score: ${list(limited.slice(0, 2))}.`]
}

/** The lost messages, as the end of a sentence about a run that was valid anyway. */
const losses = (data: PageData): string => {
  const { count, of } = KeyFigures.lossesOf(data)
  return count === 0 ? "" : `, though ${count} of ${of} messages between servers were lost`
}

/** Describes a limit that was missed. */
const limitInWords = ({ limit, name, value: measured }: PageData["summary"]["figures"][number]): string => {
  switch (name) {
    case "msgs/op":
      return `The nodes sent ${measured.toFixed(1)} messages for each request (limit: ${limit}).`
    case "median ms":
      return `Half of the numbers took ${measured} ms or more to be everywhere (limit: ${limit} ms).`
    default:
      return `The slowest took ${measured} ms (limit: ${limit} ms).`
  }
}
