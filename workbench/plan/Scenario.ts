/**
 * Scenario: a challenge with flags of `glomers test`. Forms, links and command lines all describe a run in this way.
 */
import { type Challenge, offered } from "../../src/challenges/Challenge.ts"
import { flagArguments, withSamples } from "./Challenges.ts"
import { quoted } from "./Text.ts"

/** Flags by name, without dashes; a switch has the value `true`. An absent flag has the challenge's official value. */
export interface Flags {
  readonly [name: string]: string
}

export interface Scenario {
  /** The challenge's id; empty for a workload that is run without a challenge. */
  readonly challenge: string
  readonly flags: Flags
}

/** The scenario of arguments of `glomers test`. */
export const fromArguments = (words: ReadonlyArray<string>): Scenario => {
  const flags: Record<string, string> = {}
  let challenge = ""
  for (let index = 0; index < words.length; index++) {
    const word = words[index]!
    const [, name, value] = /^--([^=]+)(?:=([^]*))?$/.exec(word) ?? []
    if (name === undefined) {
      challenge = word
    } else if (value !== undefined || words[index + 1] === undefined || words[index + 1]!.startsWith("--")) {
      flags[name] = value ?? "true"
    } else {
      flags[name] = words[++index]!
    }
  }
  return { challenge, flags }
}

/** The arguments of `glomers test`. */
export const toArguments = ({ challenge, flags }: Scenario): ReadonlyArray<string> => [
  ...(challenge === "" ? [] : [challenge]),
  ...Object.entries(flags).flatMap(([name, value]) => (value === "true" ? [`--${name}`] : [`--${name}`, value]))
]

/** Splits a command line into words. Quotes hold a word together. */
export const split = (text: string): ReadonlyArray<string> =>
  Array.from(text.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g), ([, double, single, bare]) => double ?? single ?? bare ?? "")

/** The scenario as a command for a shell. */
export const toCommand = (scenario: Scenario): string => quoted(["npx", "glomers", "test", ...toArguments(scenario)])

/** The scenario for a terminal, where a program has to be named: without one, our own nodes would run. */
export const withProgram = ({ challenge, flags }: Scenario, bin: string): Scenario => ({
  challenge,
  flags: { bin, simulated: "true", ...flags }
})

/** The scenario of such a command, which a comment may follow; undefined for any other command. */
export const fromCommand = (line: string): Scenario | undefined => {
  const [npx, glomers, test, ...rest] = split(line.replace(/\s# .*$/, ""))
  const scenario = fromArguments(rest)
  return npx === "npx" && glomers === "glomers" && test === "test" && scenario.challenge !== "" ? scenario : undefined
}

/** The scenario as the fragment of a URL, the part after `#`. */
export const toLink = ({ challenge, flags }: Scenario): string =>
  new URLSearchParams({ challenge, ...flags }).toString()

/** A form's options for a challenge, so that a page need not load the challenges. The first strategy is the default. */
export interface Entry {
  readonly id: string
  readonly title: string
  readonly strategies: ReadonlyArray<{ readonly name: string; readonly summary: string }>
  /** The official flags. */
  readonly flags: Flags
}

export const entryOf = (challenge: Challenge): Entry => ({
  id: challenge.id,
  title: challenge.title,
  strategies: withSamples({ strategies: offered(challenge) }).map(([name, { summary }]) => ({ name, summary })),
  flags: fromArguments(flagArguments(challenge.flags)).flags
})
