/**
 * `npm run bench -- checkers`: the cost of judging long histories, how that cost grows, and how it compares with an
 * earlier commit.
 *
 * Each row is `glomers check` of the built program, from the file to the verdict, for histories of a correct store.
 */
import { Console, Effect, FileSystem, Path } from "effect"
import { Command, Flag } from "effect/cli"
import * as Text from "../plan/Text.ts"
import { save } from "../stored-runs/HistoryFile.ts"
import { WorkloadName, workloadNames, workloads } from "../workloads/Workloads.ts"
import { longHistory } from "./checkers/longHistory.ts"
import { programUsage } from "./programUsage.ts"
import * as Reference from "./Reference.ts"

export const checkers = Command.make(
  "checkers",
  {
    operations: Flag.Int("operations").pipe(
      Flag.withDescription("Of the longest histories; the others have a tenth of them"),
      Flag.withDefault(100_000)
    ),
    only: Flag.String("only").pipe(
      Flag.withDescription("The workloads, separated by commas"),
      Flag.withDefault(workloadNames.join(","))
    )
  },
  Effect.fn("bench.checkers")(function* ({ only, operations }) {
    const reference = yield* Reference.load
    yield* Console.log(`${Reference.describe(reference)}\n`)
    const chosen = only.split(",")
    const measured = yield* Effect.forEach(
      workloadNames.filter((name) => chosen.includes(name)),
      Effect.fnUntraced(function* (name) {
        const most = readsAll.has(name) ? Math.min(operations, 10_000) : operations
        const none = yield* usage(name, 100)
        const short = yield* usage(name, most / 10)
        const long = yield* usage(name, most)
        return { name, short, long, growth: (long.yardsticks - none.yardsticks) / (short.yardsticks - none.yardsticks) }
      })
    )
    yield* Console.log(
      Text.table(
        ["", "operations", "CPU s", "ratio", "peak MB", "ratio", "times the CPU of a tenth"],
        measured.map(({ growth, long, name }) => {
          const stored = reference.histories[name]?.[long.operations]
          return [
            name,
            long.operations.toLocaleString("en"),
            long.cpuSeconds.toFixed(1),
            Reference.ratio(long.yardsticks, stored?.cpu),
            long.peakMegabytes.toFixed(0),
            Reference.ratio(long.peakMegabytes, stored?.peakMegabytes),
            growth.toFixed(1)
          ]
        })
      )
    )
    const steep = measured.filter(({ growth, long }) => growth > linearithmic(long.operations)).map(({ name }) => name)
    yield* Console.log(
      `\nMore than n log n, start-up aside: ${steep.length === 0 ? "none" : steep.join(", ")}.` +
        (measured.some(({ name }) => readsAll.has(name))
          ? ` In ${[...readsAll].join(" and ")} every read has all values, so that a history itself grows with n².`
          : "")
    )
  })
).pipe(Command.withDescription("Measure the CPU time and memory for judging long histories"))

/** Workloads whose histories would fill a disk at 100,000 operations. */
const readsAll: ReadonlySet<WorkloadName> = new Set(["broadcast", "g-set"])

/** The factor by which n log n grows when n grows tenfold. */
const linearithmic = (n: number) => (10 * Math.log(n)) / Math.log(n / 10)

const usage = Effect.fnUntraced(function* (name: WorkloadName, operations: number) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const file = path.join(yield* fileSystem.makeTempDirectoryScoped(), "history.jsonl")
  yield* save(file, longHistory(workloads[name], operations))
  return { ...(yield* programUsage(["check", file, "--workload", name, "--node-count", "1"])), operations }
}, Effect.scoped)
