/** The words of a test's command line that belong to no flag: its challenge, and the arguments of its program. */
import { Effect, Option, Result } from "effect"
import * as Nemesis from "../../world/faults/Nemesis.ts"
import { type CannotRun, cannotRun } from "../CannotRun.ts"
import * as ChallengeLookup from "../ChallengeLookup.ts"
import * as Arguments from "./Arguments.ts"

/** The values that effect/cli has parsed. `challenge` has all words without a flag, even those after `--`. */
export interface Parsed {
  readonly challenge: ReadonlyArray<string>
  readonly bin: Option.Option<unknown>
  readonly workload: Option.Option<unknown>
}

export interface Operands {
  readonly challenge: string | undefined
  readonly programArguments: ReadonlyArray<string>
}

/**
 * The meaning of the words without a flag in `args`. Fails with `CannotRun` if they name several challenges, or if a
 * word was probably meant for the flag before it.
 */
export const interpret = Effect.fnUntraced(function* (
  args: Arguments.Arguments,
  { bin, challenge: positional, workload }: Parsed
): Effect.fn.Return<Operands, CannotRun> {
  const { operands, trailing } = Arguments.operands(args, positional)
  // As in Maelstrom, the arguments of a program need no `--` if the workload is named.
  if (Option.isSome(bin) && Option.isSome(workload)) {
    const [problem] = Arguments.own(args).flatMap(strayValue)
    if (problem !== undefined) {
      return yield* cannotRun(`${problem}. If the word is an argument of the program, put it after --`)
    }
    if (!ChallengeLookup.exists(operands[0] ?? "")) {
      return { challenge: undefined, programArguments: positional }
    }
  }
  if (operands.length > 1) {
    const hint = Option.isSome(bin)
      ? "put the arguments of the program after --"
      : `no flag takes the word ${operands[1]}`
    return yield* cannotRun(`expected one challenge, got: ${operands.join(", ")}; ${hint}`)
  }
  return { challenge: operands[0], programArguments: trailing }
})

/** The refusal of arguments for a program in a test that has no program. */
export const argumentsWithoutProgram = "arguments after -- require --bin: they are passed to the program"

/** The problem if the word at `index` is a flag, and is followed by a value that this flag does not take. */
const strayValue = (word: string, index: number, words: Arguments.Arguments): ReadonlyArray<string> => {
  const [next = "", second = ""] = words.slice(index + 1)
  const name = [word, word.replace(/^--no-/, "--")].find((each) => Arguments.switches.has(each))
  if (name !== undefined && yesOrNo.test(next)) {
    return [`${word} takes no value, got ${next}: write ${name} or --no-${name.slice(2)} alone`]
  }
  const [faults, further] = word === "--nemesis" ? [next, second] : [/^--nemesis=(.*)/.exec(word)?.[1], next]
  const [fault] = further.match(/[^,\s]+/) ?? []
  if (faults !== undefined && fault !== undefined && Result.isSuccess(Nemesis.parse(fault))) {
    const all = `${faults},${further}`.match(/[^,]+/g)!.join(",")
    return [`--nemesis takes one list with commas, and ${further} is not in it: write --nemesis ${all}`]
  }
  return []
}

/** The words that effect/cli accepts as the value of a switch. */
const yesOrNo = /^(?:yes|no|y|n|true|false|on|off|1|0)$/i
