/** A run as a film. The landing page measures its time in rows of a strip, and the workshop in microseconds. */
import type { Cut } from "./PageData.ts"
import type { Flight, Moment } from "./Moment.ts"

export interface Film {
  readonly nodes: ReadonlyArray<string>
  readonly end: number
  /** All messages, in the order in which they were sent. */
  readonly trips: ReadonlyArray<Trip>
  /** For each value that spreads, the time at which each node received it. */
  readonly knowledge: ReadonlyArray<ReadonlyMap<string, number>>
  /** The number of values in each node's final read. From the end on, it replaces the number that the node received. */
  readonly finals?: ReadonlyMap<string, number>
  readonly cuts: ReadonlyArray<Cut>
  readonly outages?: ReadonlyArray<Omit<Cut, "links"> & { readonly nodes: ReadonlyArray<string> }>
}

export interface Trip extends Omit<Flight, "part"> {
  readonly sent: number
  readonly took: number
  /** Whether the message is drawn in red. */
  readonly isBad: boolean
}

/** The cluster at a time. A message may have no latency at all, so it is shown for at least `minTook`. */
export const momentAt = (film: Film, time: number, minTook = 0): Moment => {
  const { cuts, end, finals, knowledge, nodes, outages = [], trips } = film
  const isNow = ({ from, to = Number.POSITIVE_INFINITY }: Omit<Cut, "links">) => from <= time && time < to
  const known = (node: string) =>
    (time < end ? undefined : finals?.get(node)) ?? knowledge.filter((since) => since.get(node)! <= time).length
  // In a large cluster, a lamp has room for only one number.
  const all = nodes.length > 9 ? "" : `/${knowledge.length}`
  const sent = trips.findLastIndex((trip) => trip.sent <= time) + 1
  return {
    levels: Object.fromEntries(nodes.map((node) => [node, knowledge.length && known(node) / knowledge.length])),
    counts: Object.fromEntries(knowledge.length > 1 ? nodes.map((node) => [node, `${known(node)}${all}`]) : []),
    cut: cuts.filter(isNow).flatMap(({ links }) => links),
    down: outages.filter(isNow).flatMap((outage) => outage.nodes),
    flights: trips
      .slice(Math.max(sent - maxRecent, 0), sent)
      .map((trip) => Object.assign({ part: (time - trip.sent) / Math.max(trip.took, minTook) }, trip))
      .filter(({ part }) => part < 1)
      .slice(-maxFlights)
  }
}

/** Only the latest messages are searched for those in flight, and too many in flight would cover each other. */
const maxRecent = 1000
const maxFlights = 60
