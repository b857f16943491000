/** Finds the messages that interventions name. */
import type { Observed } from "../../record/Trace.ts"
import { decode } from "../../data/Bodies.ts"
import { list } from "../../data/list.ts"
import { isClient } from "../../record/isClient.ts"
import type { Journal } from "../../record/Journal.ts"
import { type Intervention, isOfMessage, type OfMessage, printAll } from "./Intervention.ts"

/** Returns a function that finds the interventions for a message. Call it once for each, in the order of sending. */
export const matcher = (
  interventions: ReadonlyArray<Intervention>
): ((message: Pick<Observed, "body" | "dest" | "src">) => ReadonlyArray<OfMessage>) => {
  const all = interventions.filter(isOfMessage)
  const chosen = Map.groupBy(all, ({ dest, nth, src, type }) => `${seriesOf(src, dest, type)} ${nth}`)
  // Reading a body of the journal parses it.
  const hasTypes = all.some(({ type }) => type !== undefined)
  const counts = new Map<string, number>()
  const next = (series: string) => {
    const nth = (counts.get(series) ?? 0) + 1
    counts.set(series, nth)
    return chosen.get(`${series} ${nth}`) ?? []
  }
  return (message) => {
    const { dest, src } = message
    return all.length === 0 || isClient(src) || isClient(dest)
      ? []
      : [...next(seriesOf(src, dest)), ...(hasTypes ? next(seriesOf(src, dest, decode(message.body).type)) : [])]
  }
}

const seriesOf = (src: string, dest: string, type?: string): string => `${src} ${dest} ${JSON.stringify(type)}`

/** The interventions whose message was never sent. */
export const unmet = (interventions: ReadonlyArray<Intervention>, journal: Journal): ReadonlyArray<OfMessage> => {
  const left = new Set(interventions.filter(isOfMessage))
  const match = matcher(interventions)
  for (const { event, message } of left.size === 0 ? [] : journal) {
    if (event === "send") {
      match(message).forEach((each) => left.delete(each))
    }
  }
  return [...left]
}

/** Says that an intervention met no message, and which messages its sender did send. */
export const whyUnmet = (intervention: OfMessage, journal: Journal): string => {
  const { dest, src } = intervention
  const between = journal.flatMap(({ event, message }) =>
    event === "send" && !isClient(message.src) && !isClient(message.dest) ? message : []
  )
  const onLink = between.filter((message) => message.src === src && message.dest === dest)
  const kinds = list(
    Array.from(
      Map.groupBy(onLink.length > 0 ? onLink : between, ({ body }) => decode(body).name),
      ([type, { length }]) => `${length} ${type}`
    )
  )
  const others = kinds === "" ? "servers sent each other nothing" : `other links carried ${kinds}`
  const sent = onLink.length > 0 ? kinds : `nothing, and ${others}`
  return `${printAll([intervention])} met no message: ${src} sent ${dest} ${sent}.`
}
