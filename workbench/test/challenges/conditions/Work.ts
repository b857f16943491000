/** Without faults nothing is refused, and what is sent or waits stays within a multiple of the useful work. */
import * as Recovery from "./Recovery.ts"
import type { Outcome } from "./Outcome.ts"
import * as Trouble from "./Trouble.ts"

/** Each measure of a run, as a multiple of the work that it is compared with. */
const multiples = ({ conditions: { limits, nodes, trouble }, meter, seconds }: Outcome) => {
  const { longest, sent, useful, waiting } = meter
  const idle = idleCharacters * seconds * nodes.length
  const traffic = Math.max(0, sent - idle) / (useful * nodes.length)
  const full = limits.messageCharacters + longest.request
  const hasFaults = trouble.kinds.length > 0 || trouble.absence !== undefined
  return {
    /** The characters between servers, to those of the clients for each node. */
    sent: hasFaults ? 0 : traffic,
    sentUnderFaults: hasFaults ? traffic : 0,
    /** The characters that wait for stdout beyond its limit, to the longest line. */
    waiting: Math.max(0, waiting - limits.overfullCharacters) / Math.max(longest.reply, longest.message),
    /** The longest message, to a full message and the longest request. A reply to a client may be passed on whole. */
    message: longest.message / Math.max(full, longest.reply),
    /** Likewise the longest line of a journal. */
    write: longest.write / full
  }
}

const bounds: ReturnType<typeof multiples> = { sent: 3, sentUnderFaults: 5, waiting: 2, message: 3, write: 4 }

/** What a node may send in a second without any request, such as heartbeats. */
const idleCharacters = 3_000

/** A totally available strategy answers whatever the network and the clocks do, unless it has to wait for a peer. */
const mustStayAvailable = ({ conditions: { durability, trouble }, subject }: Outcome): boolean =>
  subject.challenge.flags.availability === "total" &&
  !subject.claims.needsMajority &&
  durability !== "replicated" &&
  trouble.absence?.how !== "gone" &&
  !trouble.kinds.some((kind) => kind === "pause" || kind === "crash" || kind === "disk")

export const problems = (run: Outcome): ReadonlyArray<string> => {
  const { conditions, requests, subject } = run
  const calmUntil = Math.min(...conditions.bursts.map(({ seconds }) => seconds - 1))
  const isPromised = !subject.claims.races && (conditions.trouble === Trouble.none || mustStayAvailable(run))
  const refused = requests.find((request) => isPromised && request.seconds < calmUntil && Recovery.hasFailed(request))
  const measured = subject.claims.isFrugal ? Object.entries(multiples(run)) : []
  return [
    ...(refused === undefined ? [] : [`needless failure: ${Recovery.describe(refused)}`]),
    ...measured
      .filter(([name, multiple]) => multiple > bounds[name as keyof typeof bounds])
      .map(([name, multiple]) => `too much work: ${name} is ${multiple.toFixed(1)} times its measure`)
  ]
}
