/** The `#!` line of a program in JavaScript or TypeScript. A simulation sets its variables, but starts no command. */
import { Array as Arr } from "effect"
import { basename } from "node:path"
import { headOf } from "../hosts/ProgramAdvice.ts"

export interface Shebang {
  readonly variables: Readonly<Record<string, string>>
  /** The compiler of TypeScript that the line names, as its command or as a loader of Node. */
  readonly compiler: string | undefined
  /** The first word that would change the run of a process, but not a simulation. */
  readonly ineffective: string | undefined
}

export const read = (file: string): Shebang => {
  const line = /^#!(.*)/.exec(Buffer.from(headOf(file), "latin1").toString())?.[1] ?? ""
  const words = wordsOf(line.replace(/^\s*\S*\benv\s+(-S|--split-string=?)?/, ""))
  const [assignments, command] = Arr.span(words, (word) => /^\w+=/.test(word))
  const variables = Object.fromEntries(assignments.map((word) => word.split(/=(.*)/, 2) as [string, string]))

  const all = [...command, ...wordsOf(variables["NODE_OPTIONS"] ?? "")]
  const node = all.findIndex((word) => isNode.test(basename(word)))
  const options = all.filter((word, index) => word.startsWith("-") || (node >= 0 && index > node))
  return {
    variables,
    compiler: all.map(compilerIn).find((name) => name !== undefined),
    ineffective:
      assignments.find((word) => needsProcess.test(word)) ??
      options.find((word) => !changesNoResult.test(word.replaceAll("_", "-")) && compilerIn(word) === undefined)
  }
}

/** Why a program cannot run in simulated time with its `#!` line. Undefined if it can. */
export const problemOf = (file: string): string | undefined => {
  const { ineffective } = read(file)
  const remedies = "do without it, or run it without --simulated"
  return (
    ineffective &&
    `${file} cannot run in simulated time, as ${ineffective} in its #! line would have no effect: ${remedies}`
  )
}

/** The command of Node.js. */
export const isNode = /^node(js|\d+|-[\w-]+)?$/

/** The commands that start Node.js with a compiler of TypeScript. */
export const isCompiler = /^\w+-node(-[\w-]+)?$|^(tsx|jiti|esno)$/

/** The compiler in a word such as `./bin/tsx`, `tsx@4` or `--import=tsx/esm`. */
const compilerIn = (word: string): string | undefined =>
  [basename(word), word.replace(/^--[\w-]+=|[/@].*/g, "")].find((name) => isCompiler.test(name))

/** Splits at spaces outside of quotes, and removes the quotes, as `env -S` does. */
const wordsOf = (text: string): ReadonlyArray<string> =>
  (text.match(/("[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/(["'])(.*?)\1/g, "$2"))

/** Matches a variable that Node itself reads, and a value in which `env` would replace an escape or a variable. */
const needsProcess = /^(HOME|LANG|LC_\w+|NODE_(ICU_DATA|PATH|PRESERVE_SYMLINKS)|TMPDIR|TZ)=|[\\$]/

const changesNoResult = new RegExp(
  `^(${[
    // Node's defaults.
    "--(experimental-)?(detect-module|json-modules|modules|require-module|strip-types|top-level-await)",
    "--experimental-specifier-resolution=\\w+",
    // Warnings, stack traces and the size of the heap.
    "--(no|trace)-(deprecation|warnings)(=.*)?|--disable-warning(=.*)?|\\w+Warning|DEP\\d+|--trace-uncaught",
    "--enable-source-maps|--max-(old|semi)-space-size=\\d+",
    // The next word names a module, and is judged by itself.
    "-r|--require|--import|--(experimental-)?loader",
    // The flags of npx, the compilers and Deno that skip a question, a check or a cache.
    "-[yTAq]|--(yes|esm|files|transpile-only|no-cache|no-check|no-install|quiet|allow-.*)"
  ].join("|")})$`
)
