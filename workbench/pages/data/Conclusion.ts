/** The summary of a run: its verdict in a few words, the reason, and the cluster's final state. */
import type { Evidence } from "../../explain/Evidence.ts"
import { list } from "../../data/list.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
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
  const { error = "Its error is in results.json.", example, figures, isValid, traffic, verdict } = data.summary
  const problem = Finding.first(data.summary)
  const nodes = data.parties.slice(0, data.nodeCount)
  const { life } = problem ?? example ?? {}
  // A value that is written to a key belongs to a log or a register, and need not reach all nodes.
  const value = life === undefined || life.key !== undefined ? undefined : JSON.stringify(life.value)
  const knowing = value === undefined ? [] : knowingOf(data, life!)
  const spread = value === undefined ? [] : Moment.headline(knowing.length, nodes.length)
  const rest = { isValid, moment: value === undefined ? {} : Moment.ending(nodes, knowing) }
  if (problem !== undefined) {
    const isLost = spread.some(({ isBad }) => isBad)
    const said = !isLost
      ? Finding.lead(problem)
      : problem.name === "lost"
        ? lostInWords(value!, Math.max(KeyFigures.spread(data).missing, problem.count))
        : `The number ${value} is missing on ${list(nodes.filter((node) => !knowing.includes(node)))}.`
    return {
      ...rest,
      headline: isLost ? spread : [{ text: Finding.headline(problem), isBad: true }],
      lead: isValid ? `${said} Maelstrom accepts that; --strict does not.` : said
    }
  }
  if (!isValid) {
    const missed = figures.filter(({ limit, value }) => limit !== undefined && value >= limit)
    return missed.length === 0
      ? {
          ...rest,
          headline: [{ text: verdict === "unknown" ? "Nobody can tell." : "The test failed.", isBad: true }],
          lead: verdict === "unknown" ? "The run shows too little for a verdict." : error
        }
      : {
          ...rest,
          headline: [
            ...spread,
            { text: missed.some(({ unit }) => unit === "ms") ? "Too late." : "Too many messages.", isBad: true }
          ],
          lead: [
            ...missed.map((figure) =>
              figure.unit === "messages" && traffic ? Finding.lead(traffic) : limitInWords(figure)
            ),
            ...(traffic?.cause?.kind === "slow-route" ? [Finding.explanation(traffic)] : [])
          ].join(" ")
        }
  }
  const { headline, shown } = Finding.passed(new Set(data.operations.f))
  return {
    ...rest,
    headline: spread.length > 0 ? spread : [{ text: headline, isBad: false }],
    lead: [`The checker agrees: ${shown}${losses(data)}.`, ...scoreOf(data.summary)].join(" ")
  }
}

/** The nodes that received a value, except those whose last read did not return it. */
const knowingOf = (
  { finalReads }: PageData,
  { had, lacked, value }: NonNullable<Evidence["life"]>
): ReadonlyArray<string> =>
  had
    .map(([node]) => node)
    .filter((node) =>
      finalReads.length === 0
        ? !lacked.includes(node)
        : finalReads.every((read) => read.node !== node || read.values.some((each) => each === value))
    )

/** The figures of a run beside their limits. */
const scoreOf = ({ figures }: PageData["summary"]): ReadonlyArray<string> => {
  const limited = figures.flatMap(({ limit, unit, value }) =>
    limit === undefined
      ? []
      : `${Number(value.toFixed(value < 1 ? 2 : 1))} of ${limit} ${unit === "ms" ? unit : "messages for each request"}`
  )
  return limited.length === 0 ? [] : [`Your score: ${list(limited.slice(0, 2))}.`]
}

/** The messages that did not arrive, as the end of a sentence about a run that was valid anyway. */
const losses = ({ messages: { took } }: PageData): string => {
  const lost = took.filter((each) => each < 0).length
  return lost === 0 ? "" : `, though ${lost} of ${took.length} messages did not arrive`
}

const lostInWords = (value: string, count: number): string =>
  count === 1 ? `Only the number ${value} was lost.` : `The number ${value} is one of ${count} that some node lacks.`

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
