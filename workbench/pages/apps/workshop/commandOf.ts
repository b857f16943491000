import { fromArguments, toCommand } from "../../../plan/Scenario.ts"
import type { Program } from "./Answer.ts"

/**
 * The command that repeats a test of the workshop in a terminal. `words` are the arguments of that test, and `file` is
 * the visitor's program, if it runs. The command always names the seed, because a terminal has another default.
 */
export const commandOf = (words: ReadonlyArray<string>, file: string | undefined): string => {
  const program = file === undefined ? [] : ["--bin", file, "--simulated"]
  const seed = "seed" in fromArguments(words).flags ? [] : ["--seed", "0"]
  return toCommand([...words.toSpliced(1, 0, ...program), ...seed])
}

/** The path of a program in the folder of that terminal. */
export const fileOf = ({ name = "node.mjs" }: Pick<Program, "name">): string => `./${name}`
