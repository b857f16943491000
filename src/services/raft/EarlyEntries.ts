/**
 * The messages with entries that have reached a follower before the entries that precede them.
 *
 * The follower refuses such a message, because the gap may be a loss, but also keeps it. Otherwise one late message
 * would make the leader resend all later ones, and on a network that reorders, a follower that is behind might never
 * catch up. Handling a kept message later is safe, because the network could deliver a duplicate of it just as late.
 */
import * as RaftLog from "./RaftLog.ts"
import type * as RaftMessage from "./RaftMessage.ts"
import type { Server } from "./ServerState.ts"

type AppendEntries = RaftMessage.Of<"AppendEntries">

/** Buffers a message whose entries begin after the end of the log, unless the buffer already holds a full window. */
export const keep = (server: Server, message: AppendEntries): void => {
  const { log, settings } = server
  if (message.entries.length === 0 || message.previous.index <= RaftLog.lastIndex(log)) {
    return
  }
  const others = current(server).filter(({ previous }) => previous.index !== message.previous.index)
  const characters = others.reduce((sum, other) => sum + other.characters, 0)
  if (others.length < settings.maxItems && !settings.limits.markIfReached("raftWindowCharacters", characters)) {
    server.early = [...others, { ...message, characters: RaftLog.charactersOf(message.entries) }]
  }
}

/** Takes the buffered message that continues the log after `index`, and drops messages that end before that index. */
export const takeAfter = (server: Server, index: number): AppendEntries | undefined => {
  if (server.early.length === 0) {
    return undefined
  }
  const useful = current(server).filter(({ entries, previous }) => previous.index + entries.length > index)
  const next = useful.find(({ previous }) => previous.index <= index)
  server.early = useful.filter((message) => message !== next)
  return next
}

const current = ({ early, term }: Server): Server["early"] => early.filter((message) => message.term === term)
