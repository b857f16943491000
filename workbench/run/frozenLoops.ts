/** Finds messages that keep causing each other while simulated time stands still. */
import { firstWhere } from "../data/Sorted.ts"
import type { Journal, JournalEntry } from "../record/Journal.ts"
import { bodyOf, contentOf, isBetweenServers, isShort } from "../record/Trace.ts"
import * as Services from "../world/stores/Services.ts"

/** Entries that are less than this many nanoseconds apart belong to one instant. */
export const instantNanos = 1e6

/**
 * The chains of messages in one instant. A message is taken to follow from the last message that its sender received,
 * so a burst makes no long chain, however large it is. A poll begins a new chain, since it may only need time to pass.
 */
export interface Chains {
  /** The number of messages that follow from an equal message on the same link, with no new message in between. */
  readonly repeated: number
  /** The number of messages in the longest chain, whatever their contents are. */
  readonly longest: number
}

/** Returns a function that measures the chains in the last instant of a growing journal. */
export const follow = (journal: Journal): (() => Chains) => {
  let instant = instantAt(-Infinity)
  let seen = 0
  return () => {
    const since = journal.at(-1)!.timeNanos - instantNanos
    const first = firstWhere(journal, ({ timeNanos }) => timeNanos > since)
    instant = instant.beganNanos > since ? instant : instantAt(journal[first]!.timeNanos)
    journal.slice(Math.max(seen, first)).forEach(instant.add)
    seen = journal.length
    return instant.chains()
  }
}

/** The last message of a chain of `length` messages. If it is a repetition, `repeats` has its link and its content. */
interface Chain {
  readonly repeats: string | undefined
  readonly isReply: boolean
  readonly length: number
  readonly before: Chain | undefined
}

const instantAt = (beganNanos: number) => {
  const sent = new Set<string>()
  const inFlight = new Map<number, Chain>()
  const lastReceived = new Map<string, Chain | undefined>()
  let [repeated, longest] = [0, 0]
  const add = (entry: JournalEntry): void => {
    const { dest, id, src } = entry.message
    if (entry.event === "recv") {
      lastReceived.set(dest, inFlight.get(id))
      inFlight.delete(id)
    } else if (isBetweenServers(entry) && isShort(entry)) {
      const last = lastReceived.get(src)
      const isReply = bodyOf(entry).namesRequest || Services.names.some((name) => name === src)
      const before = last?.isReply === true && !isReply ? undefined : last
      const key = `${src} ${dest} ${contentOf(entry)}`
      const length = (before?.length ?? 0) + 1
      inFlight.set(id, { repeats: sent.has(key) ? key : undefined, isReply, length, before })
      sent.add(key)
      repeated += Number(hasRepeated(before, key, longestLoop))
      longest = Math.max(longest, length)
    }
  }
  return { beganNanos, add, chains: (): Chains => ({ repeated, longest }) }
}

/** Whether the repetitions at the end of a chain, but at most `count` of them, include a message. */
const hasRepeated = (chain: Chain | undefined, key: string, count: number): boolean =>
  chain?.repeats !== undefined && count > 0 && (chain.repeats === key || hasRepeated(chain.before, key, count - 1))

/** The maximum number of messages in one turn of a loop. */
const longestLoop = 100
