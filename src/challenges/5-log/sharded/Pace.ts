/**
 * Decides how many characters a forwarded poll asks for. A reply holds up all later messages on its link, so a slow
 * link needs short replies. But on a distant link, a consumer needs long replies to catch up.
 *
 * A reply is _prompt_ if it takes little longer than the fastest reply, whose time stands for the owner's distance.
 */

export interface Pace {
  /** The number of characters at which the next reply ends. Its last record may reach beyond them. */
  readonly room: number
  /** The duration of the fastest recent poll. */
  readonly fastestMillis: number
}

export const initial: Pace = { room: 16 * 1024, fastestMillis: Infinity }

/** A prompt reply makes room for twice its characters. A late reply halves the room, down to the initial room. */
export const afterReply = ({ fastestMillis, room }: Pace, characters: number, millis: number): Pace => ({
  room:
    millis < fastestMillis + maxDelayMillis
      ? Math.max(room, 2 * characters)
      : Math.max(Math.floor(room / 2), initial.room),
  fastestMillis: Math.min(fastestMillis + agingMillis, millis)
})

/** After a poll without a reply the room starts anew, because the reply may have been far too long for the link. */
export const afterFailure = (pace: Pace): Pace => ({ ...pace, room: initial.room })

/** How much longer than the fastest reply a prompt reply may take. */
const maxDelayMillis = 500

/** How much each reply adds to `fastestMillis`. Otherwise no reply would be prompt after a lasting rise in latency. */
const agingMillis = 50
