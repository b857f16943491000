/** Reads Maelstrom's `jepsen.log`, which has the command line of a run, and says whether a node ended. */
import { Effect, FileSystem, Option, Path, Record, Struct } from "effect"
import { find as findChallenge } from "../../src/challenges/registry.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { textOf } from "../data/FoundFiles.ts"
import { CannotRun } from "../plan/CannotRun.ts"
import * as MaelstromLimits from "../plan/MaelstromLimits.ts"
import * as OfficialLimits from "../plan/OfficialLimits.ts"
import * as Arguments from "../plan/test-flags/Arguments.ts"
import * as Flags from "../plan/test-flags/Flags.ts"
import * as NodeFlags from "../plan/test-flags/NodeFlags.ts"
import { checkFlags, historyOptions, nameOf, type UsualFlags } from "../plan/test-flags/TestFlags.ts"
import { defaultOfMaelstrom } from "../workloads/Workloads.ts"

const fileIn = (folder: string) => Effect.map(Path.Path, (path) => path.join(folder, "jepsen.log"))

/** The settings of the run in a folder; none without a command line. Fails with `CannotRun` for unsupported values. */
export const settings = Effect.fn("JepsenLog.settings")(function* (folder: string) {
  const file = yield* fileIn(folder)
  const words = yield* commandLine(file)
  return Option.isSome(words) ? Option.some(yield* fromFlags(file, words.value)) : Option.none()
})

/** The node that ended during the run, and its exit code; undefined if the log names none. */
export const endedNode = Effect.fn("JepsenLog.endedNode")(function* (folder: string) {
  const log = Option.getOrElse(yield* Effect.orElseSucceed(textOf(yield* fileIn(folder)), Option.none), () => "")
  const [, node, code] = /Node (\S+) crashed with exit status (-?\d+)/.exec(log) ?? []
  return node === undefined ? undefined : { node, code }
})

/** The parts of the command line that the list of runs shows. */
export const subject = Effect.fn("JepsenLog.subject")(function* (folder: string) {
  const words = Option.getOrElse(yield* commandLine(yield* fileIn(folder)), () => [])
  const given = Arguments.values(words)
  const last = (name: string) => given.get(name)?.at(-1)
  const own = ownNode(words)
  const nodeCount = last("--node-count")
  return {
    challenge: own?.challenge ?? null,
    strategy: own?.strategy ?? null,
    program: own === undefined ? (last("--bin") ?? null) : null,
    nodeCount: nodeCount === undefined ? null : Number(nodeCount),
    nemesis: last("--nemesis")?.split(",") ?? []
  }
})

/**
 * The limits that `glomers maelstrom` applied to the run if it is judged as this workload, or a remark on why it
 * applied none. The run of another program has no limits: it names no challenge, and 3d and 3e have the same flags.
 */
export const limits = Effect.fn("JepsenLog.limits")(function* (folder: string, workload: string) {
  const words = Option.getOrElse(yield* commandLine(yield* fileIn(folder)), () => [])
  const challenge = findChallenge(ownNode(words)?.challenge ?? "")
  if (challenge?.workload !== workload) {
    return { limits: undefined, unchecked: [] }
  }
  const cause = MaelstromLimits.turnedOffBy(challenge, words)
  return {
    limits: cause === undefined ? challenge.limits : undefined,
    unchecked: OfficialLimits.unchecked([challenge], () => cause)
  }
})

/** The challenge and the strategy of the nodes, if they were ours. */
const ownNode = (words: ReadonlyArray<string>) => Arguments.plainNode(Arguments.operands(words, []).trailing)

const commandLine = Effect.fnUntraced(
  function* (file: string) {
    const fileSystem = yield* FileSystem.FileSystem
    const handle = yield* fileSystem.open(file, { flag: "r" })
    const beginning = new TextDecoder().decode(Option.getOrUndefined(yield* handle.readAlloc(lengthOfBeginning)))
    const [, line] = /Command line:\s*\n\s*lein run (?:test|test-all|demo) ([^\n]*)/.exec(beginning) ?? []
    return Option.map(Option.fromUndefinedOr(line), wordsOf)
  },
  Effect.scoped,
  Effect.orElseSucceed(() => Option.none<ReadonlyArray<string>>())
)

/** The command line is at the beginning of the file, before a possibly large number of operations. */
const lengthOfBeginning = 100_000

/** Splits a line at spaces. Jepsen puts words that contain spaces in double quotes. */
const wordsOf = (line: string): ReadonlyArray<string> =>
  [...line.matchAll(/"((?:[^"\\]|\\.)*)"|(\S+)/g)].map(
    ([, quoted, word]) => quoted?.replaceAll(/\\(.)/g, "$1") ?? word!
  )

/** The settings in Maelstrom's command line. Fails with `CannotRun` if a value is not supported. */
const fromFlags = Effect.fnUntraced(function* (file: string, words: ReadonlyArray<string>) {
  const given = Arguments.values(words)
  const all = (...names: ReadonlyArray<string>) => names.flatMap((name) => given.get(name) ?? [])
  // Maelstrom uses the last occurrence of a flag.
  const last = (...names: ReadonlyArray<string>) => all(...names).slice(-1)
  const parameters = { ...checkFlags, ...NodeFlags.nodeFlags }
  const texts = Record.mapEntries(parameters, (_, key) => [nameOf(key), last(`--${nameOf(key)}`)])
  return yield* Effect.gen(function* () {
    const named = { ...texts, node: all("--node", "-n"), "nodes-file": [] }
    const { strict, ...flags } = yield* Flags.parse(parameters, named)
    const names = yield* NodeFlags.joined(flags)
    return {
      workload: last("--workload", "-w")[0] ?? defaultOfMaelstrom,
      nodeNames: Option.isNone(names) && Option.isNone(flags.nodeCount) ? Option.some(defaultNodes) : names,
      flags: Record.getSomes<string, unknown>(Struct.pick(flags, historyOptions)) as UsualFlags,
      strict
    }
  }).pipe(Effect.mapError(({ message }) => CannotRun.because({ message: `the command line in ${file}: ${message}` })))
})

const defaultNodes = ["n1", "n2", "n3", "n4", "n5"].map((name) => NodeId.make(name))
