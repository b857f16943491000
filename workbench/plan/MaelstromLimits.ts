/**
 * Decides whether the limits of a challenge hold under the real Maelstrom, by the rule of `OfficialLimits`.
 *
 * Maelstrom's log keeps only its command line, which has the official flags and then those of the user. The limits hold
 * if the user's part has no flag of the load or the network, so a stored run always keeps its verdict.
 */
import type { Challenge } from "../../src/challenges/Challenge.ts"
import { flagArguments } from "./Challenges.ts"
import { inShortRun, isShortened } from "./OfficialLimits.ts"
import * as Arguments from "./test-flags/Arguments.ts"

/** The user's flags, without those of the load and the network if all of these only repeat the official run. */
export const effective = (challenge: Challenge, flags: Arguments.Arguments): Arguments.Arguments => {
  const given = Arguments.values([...flagArguments(challenge.flags), ...flags])
  const changesNothing = ofLoad.every((flag) => !given.has(flag) || isOfficial(challenge, given, flag))
  return challenge.limits !== undefined && changesNothing && !isShort(challenge, given)
    ? Arguments.without(flags, (flag) => ofLoad.includes(flag))
    : flags
}

/** Names the flags of a whole command line that turn off the limits; undefined if none does. */
export const turnedOffBy = (challenge: Challenge, args: Arguments.Arguments): string | undefined => {
  const [given, usual] = [Arguments.values(args), Arguments.values(flagArguments(challenge.flags))]
  const typed = ofLoad.filter((flag) => given.get(flag)?.join() !== usual.get(flag)?.join())
  const [first] = typed
  const changed = typed.find((flag) => !isOfficial(challenge, given, flag))
  return changed ?? (first && (isShort(challenge, given) ? inShortRun(first) : `a repeated ${first}`))
}

const ofLoad: ReadonlyArray<string> =
  "--node-count --nodes --nodes-file --node -n --concurrency --rate --latency --latency-dist --nemesis".split(" ")

type Values = ReturnType<typeof Arguments.values>

/** Whether a flag has its official value, or Maelstrom's default. Maelstrom uses the last occurrence of a flag. */
const isOfficial = ({ flags }: Challenge, given: Values, flag: string): boolean => {
  const defaults = ["--concurrency", "1n", "--concurrency", `${flags.nodeCount}`, "--latency-dist", "constant"]
  const last = given.get(flag)?.at(-1)
  const official = Arguments.values([...defaults, ...flagArguments(flags)]).get(flag) ?? []
  return official.some((value) => value === last || Number(value) === Number(last))
}

const isShort = (challenge: Challenge, given: Values): boolean =>
  isShortened(challenge, Number(given.get("--time-limit")?.at(-1)))
