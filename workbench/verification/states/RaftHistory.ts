/**
 * The observed facts about a Raft cluster, and the invariants of Ongaro's thesis (figure 3.2) that each new fact must
 * satisfy.
 */
import type { Schema } from "effect"
import { Wrong } from "./Machine.ts"

/** Each command and each operation is a distinct number. */
export type Fact =
  /** A node leads in a term from now on, with a log of these commands. */
  | { readonly leads: number; readonly commands: ReadonlyArray<Schema.Json> }
  /** A node has these entries, each a term and a command, from an index on, behind one of the term `previous`. */
  | {
      readonly first: number
      readonly previous: number
      readonly entries: ReadonlyArray<readonly [term: number, command: Schema.Json]>
    }
  /** A node applies a command to a state of the given length. */
  | { readonly applies: number; readonly as: number }
  /** A node stops, because it has found one of its own invariants broken. */
  | { readonly stops: string }
  /** A client begins an operation, or gets a reply that shows a number of commands. */
  | { readonly begins: number }
  | { readonly answered: number; readonly shows: number }

export interface History {
  /** Who leads in a term. */
  readonly leaders: { readonly [term: number]: number }
  /** The contents of each entry, by its position. */
  readonly entries: { readonly [position: string]: string }
  readonly applied: ReadonlyArray<number>
  /** The number of commands that any client has seen, now and when each pending operation began. */
  readonly shown: number
  readonly begun: { readonly [operation: number]: number }
}

export const empty: History = { leaders: {}, entries: {}, applied: [], shown: 0, begun: {} }

export const learn = (history: History, index: number, fact: Fact): History | Wrong => {
  const { applied, begun, shown } = history
  if ("stops" in fact) {
    return new Wrong(`n${index} stops: ${fact.stops}`)
  }
  if ("leads" in fact) {
    const { commands, leads } = fact
    const leader = history.leaders[leads] ?? index
    const has = [...new Set(commands)]
    return leader !== index
      ? new Wrong(`election safety: n${leader} and n${index} lead in term ${leads}`)
      : applied.some((command, position) => has[position] !== command)
        ? new Wrong(`leader completeness: n${index} leads in term ${leads} without what was committed`)
        : { ...history, leaders: { ...history.leaders, [leads]: index } }
  }
  if ("first" in fact) {
    const entries: Record<string, string> = { ...history.entries }
    let { previous } = fact
    for (const [offset, [term, command]] of fact.entries.entries()) {
      const position = `${fact.first + offset} of term ${term}`
      const identity = `${command} after term ${previous}`
      if ((entries[position] ?? identity) !== identity) {
        return new Wrong(`log matching: entry ${position} is ${identity} at n${index}, and was ${entries[position]}`)
      }
      entries[position] = identity
      previous = term
    }
    return { ...history, entries: Object.fromEntries(Object.entries(entries).toSorted()) }
  }
  if ("applies" in fact) {
    const { applies, as } = fact
    const known = applied[as]
    return known === applies
      ? history
      : known === undefined && !applied.includes(applies)
        ? { ...history, applied: [...applied, applies] }
        : new Wrong(
            `state machine safety: n${index} applies ${applies} to a state of ${as}, after ${applied.join(", ")}`
          )
  }
  if ("begins" in fact) {
    return { ...history, begun: { ...begun, [fact.begins]: shown } }
  }
  const { [fact.answered]: atLeast, ...others } = begun
  return fact.shows < atLeast!
    ? new Wrong(
        `linearizability: an answer shows ${fact.shows} commands, and ${atLeast} had been shown when it was asked for`
      )
    : { ...history, begun: others, shown: Math.max(shown, fact.shows) }
}
