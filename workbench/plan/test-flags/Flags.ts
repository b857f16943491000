/** The building blocks of a test's flags: names, seeds and bounded numbers. */
import { Effect, type FileSystem, Option, Record } from "effect"
import { type CliError, type Command, Flag } from "effect/cli"
import type { Seeds } from "../SeedSet.ts"
import { type WorkloadName, workloadNames } from "../../workloads/Workloads.ts"

export const workload = (description: string): Flag.Flag<WorkloadName> =>
  Flag.Literals("workload", workloadNames).pipe(Flag.withAlias("w"), Flag.withDescription(description))

/** `--strategy`. It accepts any text, because the valid names depend on the challenge. */
export const strategy = (description: string) =>
  Flag.String("strategy").pipe(
    Flag.withDescription(`${description}; \`glomers list\` shows the choices`),
    Flag.optional
  )

/** Limits a flag to the values that are valid, which `expected` describes. */
export const checked = <A>(flag: Flag.Flag<A>, expected: string, isValid: (value: A) => boolean): Flag.Flag<A> =>
  Flag.filter(flag, isValid, () => expected)

export const whole = (name: string, { max, min }: Omit<Bound, "whole">): Flag.Flag<number> => {
  const bound = { min, max, whole: true }
  return checked(Flag.Int(name), describeBound(bound), (value) => isWithin(bound, value))
}

/** `--seed`, a whole number of at least 0. Each command has its own default. */
export const seed = (description: string): Flag.Flag<number> =>
  checked(Flag.Int("seed"), "a whole number of at least 0", (seed) => seed >= 0).pipe(Flag.withDescription(description))

/** `--seeds`, a range such as `1..100`. */
export const seeds = (description: string): Flag.Flag<Seeds> =>
  Flag.String("seeds").pipe(
    Flag.filterMap(parseSeeds, () => "a range such as 1..100"),
    Flag.withDescription(description)
  )

/** Parses `a..b`, where a is at most b. */
export const parseSeeds = (text: string): Option.Option<Seeds> => {
  const match = /^(\d+)\.\.(\d+)$/.exec(text)
  const range = { first: Number(match?.[1]), last: Number(match?.[2]) }
  return range.first <= range.last && Number.isSafeInteger(range.last) ? Option.some(range) : Option.none()
}

/** A flag such as `--verbose`, which `--no-verbose` turns off again. */
export const toggle = (name: string, description: string): Flag.Flag<boolean> =>
  Flag.Boolean(name).pipe(Flag.withDescription(description), Flag.withDefault(false))

/**
 * The range of a number; `whole` for integers only. Limits are far beyond useful values, but low enough that a mistyped
 * number does not keep the machine busy forever.
 */
export interface Bound {
  readonly min: number
  readonly max: number
  readonly whole: boolean
}

export const count = (max: number): Bound => ({ min: 1, max, whole: true })

export const nodeCount: Bound = count(10_000)

export const isWithin = ({ min, max, whole }: Bound, value: number): boolean =>
  value >= min && value <= max && (!whole || Number.isInteger(value))

export const describeBound = ({ min, max, whole }: Bound): string =>
  `a ${whole ? "whole " : ""}number from ${min} to ${max}`

/**
 * Parses flags separately, from their texts by name. None of these flags reads a file or prompts, so the terminal of
 * effect/cli is not needed.
 */
export const parse = <P extends Command.Command.Config>(
  parameters: P,
  flags: { readonly [name: string]: ReadonlyArray<string> }
) =>
  Effect.all(
    Record.map(parameters as { readonly [key: string]: Flag.Flag<unknown> }, (flag) =>
      Effect.map(flag.parse({ flags, arguments: [] }), ([, value]) => value)
    )
  ) as Effect.Effect<Command.Command.Config.Infer<P>, CliError.CliError, FileSystem.FileSystem>
