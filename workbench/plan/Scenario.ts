/**
 * Scenario: a challenge with flags of `glomers test`. Forms, links and command lines all describe a run in this way.
 */
import { type Challenge, offered } from "../../src/challenges/Challenge.ts"
import { flagArguments, withSamples } from "./Challenges.ts"
import * as Arguments from "./test-flags/Arguments.ts"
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

/** The scenario of valid arguments of `glomers test`. Arguments that a user has typed need `parseScenario`. */
export const fromArguments = (words: ReadonlyArray<string>): Scenario => {
  const args = Arguments.parsable(Arguments.own(words)).map(Arguments.withLongName)
  const [challenge = ""] = Arguments.without(args, () => true)
  const values = Arguments.values(args)
  // Only `--node` can have several values.
  const flags = Arguments.flagsIn(args).map((flag) => [flag.replace(/^--/, ""), values.get(flag)?.join(",") ?? "true"])
  return { challenge, flags: Object.fromEntries(flags) }
}

/** The arguments of `glomers test`. */
export const toArguments = ({ challenge, flags }: Scenario): ReadonlyArray<string> => [
  ...(challenge === "" ? [] : [challenge]),
  ...Object.entries(flags).flatMap(([name, text]) =>
    Arguments.switches.has(`--${name}`)
      ? [text === "true" ? `--${name}` : `--${name}=${text}`]
      : valuesOf(name, text).flatMap((value) => [`--${name}`, value])
  )
]

/** The values of a scenario's flag. */
export const valuesOf = (name: string, text: string): ReadonlyArray<string> =>
  name === "node" ? text.split(",") : [text]

/** Splits a command line into words, as a shell does. Quotes hold a word together, and may begin within it. */
export const split = (text: string): ReadonlyArray<string> =>
  (text.match(/(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|\S)+/g) ?? []).map((word) =>
    word.replaceAll(
      /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/g,
      (_, double?: string, single?: string, escaped?: string) =>
        double?.replaceAll(/\\(["\\])/g, "$1") ?? single ?? escaped!
    )
  )

/** The line that pages show for arguments of `glomers test`. */
export const toCommand = (words: ReadonlyArray<string>): string => quoted(["npx", "glomers", "test", ...words])

/** The scenario of a line `npx glomers test …`, which a comment may follow; undefined for any other command. */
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
