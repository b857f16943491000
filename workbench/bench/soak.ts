/**
 * `npm run soak`: every default strategy under every fault, with as many seeds as asked; prints a table of the
 * valid runs. Then it tries all states of small clusters, hostile input, and hosts that are cut off.
 *
 * Each cell is one `glomers test` of the built program, with its official flags and what the column adds to them.
 */
import { Console, Effect, FileSystem, Option, Schema, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { ChildProcess } from "effect/process"
import { type Flags, official } from "../../src/challenges/Official.ts"
import { challenges } from "../../src/challenges/registry.ts"
import { smallClusters } from "../verification/states/smallClusters.ts"
import { fuzzFor } from "./fuzz.ts"
import { cutHosts } from "./hosts.ts"

/**
 * Clients wait up to five seconds for a node that is down. There must be more clients than operations begin in that
 * time. Otherwise all of them would wait, and none would reach the nodes before the next crash.
 */
const manyClients = ["--rate", "50", "--concurrency", "300"]

/** The flags that each column adds to the official ones. If a fault prevents replies, no availability is required. */
const columns: { readonly [name: string]: ReadonlyArray<string> } = {
  official: [],
  partition: ["--nemesis", "partition"],
  "one way": ["--nemesis", "partition-one-way"],
  loss: ["--loss", "0.3"],
  "dup, reorder": ["--duplicate", "0.3", "--reorder", "0.3"],
  pause: ["--nemesis", "pause"],
  crash: ["--nemesis", "crash", ...manyClients],
  "crash of all": ["--nemesis", "crash", "--nemesis-targets", "all", ...manyClients],
  clock: ["--nemesis", "clock"],
  "stale store": ["--kv", "stale"],
  disk: ["--nemesis", "disk"],
  together: (
    "--nemesis partition,partition-one-way,pause,crash,clock,disk --kv stale " +
    "--loss 0.1 --duplicate 0.3 --reorder 0.3"
  )
    .split(" ")
    .concat(manyClients),
  "1 s hops": ["--latency", "1000", "--latency-dist", "exponential"],
  "1 node": ["--node-count", "1"],
  "2 nodes": ["--node-count", "2"],
  "5 nodes": ["--node-count", "5"],
  "25 nodes": ["--node-count", "25"]
}

/** Faults that lose a node's memory, or the writes that its disk did not accept. */
const forgetful: ReadonlySet<string> = new Set(["crash", "crash of all", "disk", "together"])

/** Additional rows: the values that are lost with weaker durability, or if a node never returns. */
const rows = [
  { name: "", columns: Object.keys(columns), durability: "synced" },
  { name: "memory", columns: ["crash", "crash of all"], durability: "memory" },
  { name: "replicated", columns: ["gone for good"], durability: "replicated" }
]

/** The part of a report that counts here. */
const Report = Schema.fromJsonString(
  Schema.Struct({ seed: Schema.Int, valid: Schema.NullOr(Schema.Union([Schema.Boolean, Schema.String])) })
)

/** A finished cell, as `--resume` keeps it: its command, and the seeds that were not valid. */
const Cell = Schema.Struct({ command: Schema.String, seeds: Schema.Int, invalid: Schema.Array(Schema.Int) })
type Cell = typeof Cell.Type

/** The command of a cell without its number of seeds. */
const withoutSeeds = (command: string) => command.replace(/ --seeds 1\.\.\d+/, "")
const CellLine = Schema.fromJsonString(Cell)

const officialFlags = (challenge: string): Flags => official[challenge as keyof typeof official].flags

/** How many nodes a challenge has in its official runs. */
const nodeCountOf = (challenge: string) => officialFlags(challenge).nodeCount

/**
 * Whether a challenge can run this way. In a challenge of a single node no peer survives, and more nodes would change
 * the challenge.
 */
const isPossible = (challenge: string, column: string) =>
  nodeCountOf(challenge) > 1 || !(column === "gone for good" || column.endsWith("nodes"))

/** The command line of a cell. With the challenge's own number of nodes, it is the command of the official runs. */
const flagsOf = (challenge: string, chosen: string, durability: string, seeds: number) => {
  const column = columns[chosen]?.join(" ") === `--node-count ${nodeCountOf(challenge)}` ? "official" : chosen
  // Apart from the challenges with an official latency, only one column has a latency.
  const hasLatency = columns[column]?.includes("--latency") === true || officialFlags(challenge).latency !== undefined
  const added = column === "gone for good" ? ["--nemesis", "crash-for-good", "--node-count", "3"] : columns[column]!
  return ["test", challenge, "--seeds", `1..${seeds}`, "--search", "random", "--strict"].concat(
    hasLatency ? [] : ["--latency", "0"],
    column === "official" ? [] : ["--availability", "0", "--nemesis-interval", "3"],
    added,
    forgetful.has(column) || durability !== "synced" ? ["--durability", durability] : []
  )
}

const run = Effect.fn("soak.run")(function* (flags: ReadonlyArray<string>, seeds: number) {
  const { stdout } = yield* ChildProcess.make("node", ["dist/glomers.mjs", ...flags, "--json"], { stderr: "inherit" })
  const reports = yield* stdout.pipe(
    Stream.decodeText(),
    Stream.splitLines,
    Stream.mapEffect((line) => Schema.decodeUnknownEffect(Report)(line)),
    Stream.runCollect
  )
  const command = `glomers ${flags.join(" ")}`
  if (reports.length < seeds) {
    return yield* Effect.die(new Error(`${command}: ${reports.length} runs, expected ${seeds}`))
  }
  const invalid = reports.filter(({ valid }) => valid !== true).map(({ seed }) => seed)
  return { command, seeds, invalid: invalid.toSorted((a, b) => a - b) }
}, Effect.scoped)

/**
 * Records finished cells in a file, since the whole table takes hours. A cell that the file has with as many seeds is
 * not run again, and with `onlyFinished` no cell is run.
 */
const makeCells = Effect.fn("soak.makeCells")(function* (file: Option.Option<string>, onlyFinished: boolean) {
  const fs = yield* FileSystem.FileSystem
  const path = Option.getOrUndefined(file)
  const text = path !== undefined && (yield* fs.exists(path)) ? yield* fs.readFileString(path) : ""
  const lines = yield* Schema.decodeUnknownEffect(Schema.Array(CellLine))(
    text.split("\n").filter((line) => line !== "")
  )
  const bySeeds = lines.toSorted((one, other) => one.seeds - other.seeds)
  const finished = new Map(bySeeds.map((cell) => [withoutSeeds(cell.command), cell]))
  return Effect.fn("soak.cell")(function* (flags: ReadonlyArray<string>, seeds: number) {
    const known = finished.get(withoutSeeds(`glomers ${flags.join(" ")}`))
    if (onlyFinished || (known !== undefined && known.seeds >= seeds)) {
      return known
    }
    const cell = yield* run(flags, seeds)
    if (path !== undefined) {
      yield* fs.writeFileString(path, `${yield* Schema.encodeEffect(CellLine)(cell)}\n`, { flag: "a" })
    }
    return cell
  })
})

export const soak = Command.make(
  "soak",
  {
    seeds: Flag.Int("seeds").pipe(Flag.withDescription("How many seeds a cell has"), Flag.withDefault(2)),
    only: Flag.String("only").pipe(
      // 6b has the same nodes and runs as 6c, judged by a weaker model, so a run that is valid in 6c is valid in 6b.
      Flag.withDescription(
        "The challenges, separated by commas; all that keep something if left out, 6b as a part of 6c"
      ),
      Flag.withDefault("2,3a,3b,3c,3d,3e,4,5a,5b,5c,6a,6c")
    ),
    resume: Flag.String("resume").pipe(
      Flag.withDescription("Keep finished cells in this file, and do not run again those that it has"),
      Flag.optional
    ),
    finished: Flag.Boolean("finished").pipe(
      Flag.withDescription("Print the cells that --resume has, and run nothing"),
      Flag.withDefault(false)
    ),
    states: Flag.Boolean("states").pipe(
      Flag.withDescription("Only search all states of small clusters, which is done after the table otherwise"),
      Flag.withDefault(false)
    ),
    hosts: Flag.Boolean("hosts").pipe(
      Flag.withDescription("Only cut off hosts of clusters on NATS, which is done after the table otherwise"),
      Flag.withDefault(false)
    )
  },
  Effect.fn("soak")(function* ({ finished, hosts, only, resume, seeds, states }) {
    if (states || hosts) {
      return yield* states ? smallClusters : cutHosts
    }
    const chosen = only.split(",")
    const cell = yield* makeCells(resume, finished)
    const failed: Array<Cell> = []
    const header = ["", ...Object.keys(columns), "gone for good"]
    yield* Console.log(`${header.join(" | ")}\n${header.map(() => "---").join(" | ")}`)
    for (const { id } of challenges.filter((challenge) => chosen.includes(challenge.id))) {
      for (const row of rows) {
        const cells = yield* Effect.forEach(header.slice(1), (column) =>
          row.columns.includes(column) && isPossible(id, column)
            ? cell(flagsOf(id, column, row.durability, seeds), seeds)
            : Effect.undefined
        )
        const shown = cells.map((done) =>
          done === undefined ? "" : `${done.seeds - done.invalid.length}/${done.seeds}`
        )
        yield* Console.log([`${id} ${row.name}`.trim(), ...shown].join(" | "))
        if (row.name === "") {
          failed.push(...cells.filter((done): done is Cell => done !== undefined && done.invalid.length > 0))
        }
      }
    }
    for (const { command, invalid } of failed) {
      yield* Console.log(`\n${command}\n  not valid with the seeds ${invalid.join(", ")}`)
    }
    if (finished) {
      return
    }
    yield* smallClusters
    yield* fuzzFor({ megabytes: 200, requests: 100, seconds: 3600, seed: 1 })
    yield* cutHosts
  })
).pipe(Command.withDescription("Test every default strategy under every fault"))
