/**
 * The `#!` line of a program that runs in the simulation's own JavaScript, which starts no command. The simulation
 * knows Node, its harmless flags, and `env` with `--`, comments, and variables that Node itself does not read. It
 * ignores every other word.
 */
import { Array as Arr } from "effect"
import { basename } from "node:path"
import { headOf } from "../hosts/ProgramAdvice.ts"

export interface Shebang {
  /** The whole line. Empty if the file has none. */
  readonly line: string
  readonly variables: Readonly<Record<string, string>>
  /** The words that may change the run of a process, but have no effect in a simulation. */
  readonly ignored: ReadonlyArray<string>
}

export const read = (file: string): Shebang => {
  const line = /^#!.*/.exec(Buffer.from(headOf(file), "latin1").toString())?.[0].trimEnd() ?? ""
  const words = wordsOf(line.replace(/^#!(\s*\S*\benv\s+(-S|--split-string=?)?\s*(--\s)?)?/, ""))
  const [assignments, command] = Arr.span(words, (word) => /^\w+=/.test(word))
  const [ofCommands, [, ...ofNode]] = Arr.span(command, (word) => !isNode.test(basename(word)))
  const flags = ofNode.at(-1) === "--" ? ofNode.slice(0, -1) : ofNode
  return {
    line,
    variables: Object.fromEntries(assignments.filter(isPlain).map(nameAndValue)),
    ignored: [
      ...assignments.filter((word) => !isPlain(word)),
      ...ofCommands,
      ...flags.filter((flag) => !isHarmless(flag))
    ]
  }
}

/** The command of Node.js. */
export const isNode = /^node(js|\d+|-[\w-]+)?$/

/** Splits at spaces outside of quotes, removes the quotes, and stops at a comment, as `env -S` does. */
const wordsOf = (text: string): ReadonlyArray<string> =>
  Arr.takeWhile(text.match(/("[^"]*"|'[^']*'|\S)+/g) ?? [], (word) => !word.startsWith("#")).map((word) =>
    word.replace(/(["'])(.*?)\1/g, "$2")
  )

const nameAndValue = (assignment: string) => assignment.split(/=(.*)/, 2) as [name: string, value: string]

/** Whether an assignment has the same effect in a simulation as in a process. */
const isPlain = (assignment: string): boolean => {
  const [name, value] = nameAndValue(assignment)
  return name === "NODE_OPTIONS" ? wordsOf(value).every(isHarmless) : !needsProcess.test(assignment)
}

/** Matches a variable that Node itself reads, and a value in which `env` would replace an escape or a variable. */
const needsProcess = /^(HOME|LANG|LC_\w+|NODE_(ICU_DATA|PATH|PRESERVE_SYMLINKS)|TMPDIR|TZ)=|[\\$]/

const isHarmless = (flag: string): boolean => changesNoResult.test(flag.replaceAll("_", "-"))

const changesNoResult = new RegExp(
  `^(${[
    // Node's defaults.
    "--(experimental-)?(detect-module|json-modules|modules|require-module|strip-types|top-level-await)",
    "--experimental-specifier-resolution=\\w+",
    // Warnings, stack traces and the size of the heap.
    "--(no|trace)-(deprecation|warnings)(=.*)?|--disable-warning(=.*)?|\\w+Warning|DEP\\d+|--trace-uncaught",
    "--enable-source-maps|--max-(old|semi)-space-size=\\d+"
  ].join("|")})$`
)
