/** What is sent or waits stays within a multiple of the useful work. */
import { isFrugal } from "./Subjects.ts"
import type { Outcome } from "./Outcome.ts"

/** Each measure of a run, as a multiple of the work that it is compared with. */
const multiples = ({ conditions: { limits, nodes, trouble }, meter, seconds }: Outcome) => {
  const { longest, sent, useful, waiting } = meter
  const idle = idleCharacters * seconds * nodes.length
  const traffic = Math.max(0, sent - idle) / (useful * nodes.length)
  const full = limits.messageCharacters + longest.request
  const hasFaults = trouble.kinds.length > 0
  return {
    /** The characters between servers, to those of the clients for each node. */
    sent: hasFaults ? 0 : traffic,
    sentUnderFaults: hasFaults ? traffic : 0,
    /** The characters that wait for stdout beyond its limit, to the longest line. */
    waiting:
      Math.max(0, waiting - limits.overfullCharacters) / Math.max(longest.reply, longest.message, longest.queued),
    /** The longest message, to a full message and the longest request. A reply to a client may be passed on whole. */
    message: longest.message / Math.max(full, longest.reply),
    /** Likewise the longest line of a journal. */
    write: longest.write / full
  }
}

export const bounds: ReturnType<typeof multiples> = { sent: 3, sentUnderFaults: 5, waiting: 2, message: 3, write: 4 }

/** What a node may send in a second without any request, such as heartbeats. */
const idleCharacters = 3_000

export const problems = (run: Outcome): ReadonlyArray<string> =>
  (isFrugal(run.subject) ? Object.entries(multiples(run)) : [])
    .filter(([name, multiple]) => multiple > bounds[name as keyof typeof bounds])
    .map(([name, multiple]) => `${name} is ${multiple.toFixed(1)} times its measure`)
