/**
 * Handles argv where effect/cli cannot.
 *
 * effect/cli parses and checks the flags of every command. These pure functions do the rest:
 *
 * - {@link explicit}: effect/cli reads a `1` or `true` after a switch as its value, and `-wecho` as five flags.
 * - {@link lastOfEach}: effect/cli rejects a repeated flag, whereas Maelstrom uses the last.
 * - {@link withEarlierFaults}: a test would drop the faults of an earlier flag, and pass a node that cannot bear them.
 * - {@link passThrough}: `glomers maelstrom` accepts any flag of Maelstrom, but effect/cli rejects unknown flags.
 * - {@link operands}: effect/cli appends the arguments after `--` to those before it, without marking where they begin.
 * - {@link plainNode}: a node must not load effect/cli, which would take longer than starting the node itself.
 * - {@link isNode}: the exit code of an interrupted command depends on the command, even before anything is parsed.
 *
 * This module does not import effect/cli and therefore repeats the names of flags. A test compares them with the
 * parameters.
 */

/** The arguments of the program, without those of Node. */
export type Arguments = ReadonlyArray<string>

/** Whether the command is `node`, in any form. */
export const isNode = ([command]: Arguments): boolean => command === "node"

/**
 * The challenge and strategy of `node <challenge> [--strategy <strategy>]`, the form that tests start. Any other form
 * is undefined and left to effect/cli, whether valid or not.
 */
export const plainNode = (
  args: Arguments
): { readonly challenge: string; readonly strategy: string | undefined } | undefined => {
  const [, challenge, flag, strategy, ...rest] = args
  return isNode(args) &&
    challenge !== undefined &&
    rest.length === 0 &&
    (flag === undefined || (flag === "--strategy" && strategy !== undefined))
    ? { challenge, strategy }
    : undefined
}

/** The arguments in a form that effect/cli parses as Maelstrom would. */
export const parsable = (args: Arguments): Arguments =>
  lastOfEach(explicit(passThrough(withEarlierFaults(mapOwn(args, withHyphens)))))

/** Adds to each list of faults the earlier lists of its flag, since only the last counts. An empty list stays empty. */
const withEarlierFaults = (args: Arguments): Arguments => {
  const lists = new Map([
    ["--nemesis", ""],
    ["--interventions", ""]
  ])
  const { parts } = walk(args, (flag) => lists.has(flag))
  const joined = parts.flatMap((part) => {
    const [{ flag = "", words }, list] = [part, valueOf(part)]
    const earlier = lists.get(flag)
    if (earlier === undefined || list === undefined) {
      return words
    }
    const isAlone = earlier.trim() === "" || list.trim() === ""
    lists.set(flag, isAlone ? list : `${earlier},${list}`)
    return isAlone ? words : [flag, lists.get(flag)!]
  })
  return [...joined, ...args.slice(endOf(args))]
}

/** Editors turn the hyphens of a flag into dashes, and command lines are copied from them: `–-nemesis`, `—rate`. */
const withHyphens = (arg: string): string => arg.replace(/^(?:[–—][-–]?|-[–—])(?=[a-z])/, arg.length === 2 ? "-" : "--")

/** The arguments before `--`, with hyphens for the dashes of flags. */
export const own = (args: Arguments): Arguments => args.slice(0, endOf(args)).map(withHyphens)

/** Maps the arguments before `--`. */
const mapOwn = (args: Arguments, change: (arg: string) => string): Arguments =>
  args.map((arg, index) => (index < endOf(args) ? change(arg) : arg))

const endOf = (args: Arguments): number => (args.includes("--") ? args.indexOf("--") : args.length)

/** Splits the positional arguments found by effect/cli into those before `--` and those after it (`trailing`). */
export const operands = (
  args: Arguments,
  positional: ReadonlyArray<string>
): { readonly operands: ReadonlyArray<string>; readonly trailing: ReadonlyArray<string> } => {
  const { trailing = [] } = walk(args, () => false)
  return { operands: positional.slice(0, positional.length - trailing.length), trailing }
}

/**
 * Returns the arguments for effect/cli. For `glomers maelstrom`, everything after the challenge that is not one of our
 * flags moves behind `--`, so that unknown flags reach Maelstrom.
 */
export const passThrough = (args: Arguments): Arguments => {
  const [command, ...rest] = args
  if (command !== "maelstrom") {
    return args
  }
  const { parts, trailing = [] } = walk(rest, (flag) => maelstromFlags.withValue.has(flag))
  const challenge = parts.findIndex(({ flag }) => flag === undefined)
  // An unknown flag before the challenge stays, and effect/cli rejects it.
  const isOurs = ({ flag }: Part, index: number) =>
    challenge === -1 || index <= challenge || (flag !== undefined && isOfMaelstromCommand(flag))
  return [
    command,
    ...parts.filter(isOurs).flatMap(({ words }) => words),
    "--",
    ...parts.filter((part, index) => !isOurs(part, index)).flatMap(({ words }) => words),
    ...trailing
  ]
}

/**
 * Writes out the values of switches, so that the next argument is not read as one: `--json` becomes `--json=true`, and
 * `--no-json` becomes `--json=false`. `-wecho`, which Maelstrom accepts, becomes `-w=echo`. effect/cli would read any
 * other word with one dash as a flag for each letter; two more dashes make it a single unknown flag.
 */
export const explicit = (args: Arguments): Arguments => mapOwn(args, withValue)

const withValue = (arg: string): string => {
  if (/^-[a-z][^=]/i.test(arg)) {
    return shortFlags.has(arg[1]!) ? `${arg.slice(0, 2)}=${arg.slice(2)}` : `--${arg}`
  }
  const turnedOff = arg.replace(/^--no-/, "--")
  if (switches.has(arg)) {
    return `${arg}=true`
  }
  return switches.has(turnedOff) ? `${turnedOff}=false` : arg
}

/**
 * Keeps the last occurrence of each flag, as Maelstrom does, so that a flag can be overridden at the end of a command
 * line. effect/cli would reject the repetition. Flags that may be repeated are kept. `args` must be {@link explicit}.
 */
export const lastOfEach = (args: Arguments): Arguments => {
  const { parts, trailing } = walk(args, (flag) => !everywhere.switches.includes(flag))
  const flags = parts.map(({ flag }) => flag && withLongName(flag))
  const kept = parts.filter((_, index) => {
    const flag = flags[index]
    const isRepeatable = flag === "--bin" ? args[0] === "compare" : repeatable.has(flag ?? "")
    return flag === undefined || isRepeatable || flags.lastIndexOf(flag) === index
  })
  return [...kept.flatMap(({ words }) => words), ...(trailing === undefined ? [] : ["--", ...trailing])]
}

/** The flags that may be repeated, besides `--bin` of `compare`. */
const repeatable: ReadonlySet<string> = new Set(["--node"])

/** Replaces the short name of a flag by its long name. `arg` must be {@link explicit}. */
export const withLongName = (arg: string): string =>
  arg.replace(/^-w(?==|$)/, "--workload").replace(/^-n(?==|$)/, "--node")

/** The flags among {@link explicit} arguments, by their long names. An unknown word with one dash keeps that dash. */
export const flagsIn = (args: Arguments): ReadonlyArray<string> =>
  own(args).flatMap((arg) => (/^-+[a-z]/i.test(arg) ? withLongName(arg).replace(/^---/, "-").split("=", 1) : []))

/** The values of each flag among arguments of Maelstrom, in order. Switches have none. */
export const values = (args: Arguments): ReadonlyMap<string, ReadonlyArray<string>> => {
  const found = new Map<string, Array<string>>()
  for (const part of walk(explicit(args), () => true).parts) {
    const [{ flag }, value] = [part, valueOf(part)]
    if (flag !== undefined && value !== undefined) {
      found.set(flag, [...(found.get(flag) ?? []), value])
    }
  }
  return found
}

/** Arguments of Maelstrom without some flags, each of which takes a value. */
export const without = (args: Arguments, isDropped: (flag: string) => boolean): Arguments => {
  const { parts, trailing } = walk(args, isDropped)
  const kept = parts.filter(({ flag }) => flag === undefined || !isDropped(flag))
  return [...kept.flatMap(({ words }) => words), ...(trailing === undefined ? [] : ["--", ...trailing])]
}

/** The flags that effect/cli adds to every command. */
const everywhere = { withValue: ["--completions", "--log-level"], switches: ["--help", "-h", "--version", "--wizard"] }

export const maelstromFlags = {
  withValue: new Set([...everywhere.withValue, "--strategy", "--durability", "--data-dir", "--out"]),
  switches: new Set([...everywhere.switches, "--json", "--verbose"])
}

/** Our own switches of all commands. A name is a switch in every command that has it. */
export const switches: ReadonlySet<string> = new Set([
  ..."--strict --json --shrink --simulated --watch --log-stderr --log-net-send --log-net-recv --verbose".split(" "),
  ..."--no-ssh --strict-host-key-checking --leave-db-running --logging-json --json-schema --resume --limits".split(" ")
])

/** The short names of flags that take a value. */
export const shortFlags: ReadonlySet<string> = new Set(["w", "n"])

const isOfMaelstromCommand = (flag: string): boolean =>
  maelstromFlags.withValue.has(flag) || maelstromFlags.switches.has(flag.replace(/^--no-/, "--"))

/** A word, or a flag with its value. */
interface Part {
  /** The name of the flag with its dashes; undefined for a positional argument. */
  readonly flag: string | undefined
  readonly words: ReadonlyArray<string>
}

const valueOf = ({ words: [first = "", next] }: Part): string | undefined =>
  first.includes("=") ? first.slice(first.indexOf("=") + 1) : next

/** Splits arguments into parts, and into those after `--`; `trailing` is undefined without `--`. */
const walk = (
  args: Arguments,
  takesValue: (flag: string) => boolean
): { readonly parts: ReadonlyArray<Part>; readonly trailing: ReadonlyArray<string> | undefined } => {
  const end = endOf(args)
  const parts: Array<Part> = []
  for (let i = 0; i < end; i += parts.at(-1)!.words.length) {
    const word = args[i]!
    const [name] = word.split("=", 1)
    const flag = word.startsWith("-") ? name : undefined
    const length = flag === word && takesValue(flag) ? 2 : 1
    parts.push({ flag, words: args.slice(i, Math.min(i + length, end)) })
  }
  return { parts, trailing: end < args.length ? args.slice(end + 1) : undefined }
}
