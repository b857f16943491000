/**
 * `npm run bench -- workbench`: the cost of a test of each challenge in the workbench, compared with an
 * earlier commit.
 *
 * Times are those of all processors, compiler and garbage collector included, so that they say the same however busy
 * the machine is. Several seeds run one after another in this process, as on a thread of `--seeds`.
 */
import { cpus, loadavg } from "node:os"
import { Array, Console, Effect, FileSystem } from "effect"
import { Command, Flag } from "effect/cli"
import { officialChallenges } from "../plan/Challenges.ts"
import * as Text from "../plan/Text.ts"
import { programUsage } from "./programUsage.ts"
import * as Reference from "./Reference.ts"
import { summary } from "./Summary.ts"
import { type ChallengeRun, challengeRun } from "./workbench/challengeRun.ts"

export const workbench = Command.make(
  "workbench",
  {
    runs: Flag.Int("runs").pipe(Flag.withDescription("Seeds that are measured"), Flag.withDefault(5)),
    warmUp: Flag.Int("warm-up").pipe(Flag.withDescription("Seeds before those"), Flag.withDefault(2)),
    only: Flag.String("only").pipe(
      Flag.withDescription("The challenges, separated by commas"),
      Flag.withDefault(officialChallenges.map(({ id }) => id).join(","))
    ),
    sweeps: Flag.Boolean("sweeps").pipe(
      Flag.withDescription("Measure --seeds of each challenge as well, which takes some ten minutes"),
      Flag.withDefault(false)
    )
  },
  Effect.fn("bench.workbench")(function* ({ only, runs, sweeps, warmUp }) {
    const fileSystem = yield* FileSystem.FileSystem
    const directory = yield* fileSystem.makeTempDirectoryScoped()
    const reference = yield* Reference.load
    yield* Console.log(`${cpus()[0]?.model ?? "unknown CPU"}, ${cpus().length} cores, load ${loadavg()[0]?.toFixed(1)}`)
    yield* Console.log(`${Reference.describe(reference)}\n`)

    const chosen = only.split(",")
    const challenges = officialChallenges.filter(({ id }) => chosen.includes(id))
    const measured = yield* Effect.forEach(challenges, (challenge) =>
      Effect.forEach(Array.range(1, warmUp + runs), (seed) => challengeRun(challenge, seed, directory)).pipe(
        Effect.map((all) => [challenge.id, calmest(all.slice(warmUp))] as const)
      )
    )
    yield* Console.log(
      `One run on one core, simulated, checked and stored: ${runs} seeds after ${warmUp}, median of the calmest half\n`
    )
    yield* Console.log(
      Text.table(
        ["", "events per second", "times real time", "seeds per second and core"],
        measured.map(([id, all]) => [id].concat(speeds(all)))
      )
    )
    yield* Console.log("\nCPU milliseconds of that, and the ratio\n")
    yield* Console.log(
      Text.table(
        ["", "simulate", "", "check", "", "store", "", "together", ""],
        measured.map(([id, all]) => [id].concat(costs(all, reference.runs[id])))
      )
    )

    const start = yield* programUsage(["test", "all", "--out", directory])
    yield* Console.log(
      `\nnpm start: ${start.cpuSeconds.toFixed(1)} s of CPU, ratio ${Reference.ratio(start.yardsticks, reference.start)}`
    )
    if (sweeps) {
      const rows = yield* Effect.forEach(
        challenges,
        Effect.fnUntraced(function* ({ id }) {
          const stored = reference.sweeps[id]
          const seeds = stored?.seeds ?? 20
          const args = ["test", id, "--seeds", `1..${seeds}`, "--search", "random", "--out", directory]
          const { cpuSeconds, yardsticks } = yield* programUsage(args)
          return [id, String(seeds), cpuSeconds.toFixed(1), Reference.ratio(yardsticks, stored?.cpu)]
        })
      )
      yield* Console.log("\nMany seeds, with --seeds\n")
      yield* Console.log(Text.table(["", "seeds", "CPU s", "ratio"], rows))
    }
  }, Effect.scoped)
).pipe(Command.withDescription("Measure what tests in the workbench cost"))

/** The half of the runs whose yardsticks were fastest. A busy machine slows down all work, but not equally. */
const calmest = (runs: ReadonlyArray<ChallengeRun>): ReadonlyArray<ChallengeRun> =>
  runs.toSorted((a, b) => a.yardstick - b.yardstick).slice(0, Math.ceil(runs.length / 2))

const millis = ({ check, simulate, store }: ChallengeRun) => simulate + check + store

const speeds = (runs: ReadonlyArray<ChallengeRun>): ReadonlyArray<string> => {
  const perSecond = (count: (run: ChallengeRun) => number) =>
    summary(runs.map((run) => (1000 * count(run)) / millis(run))).median
  return [
    Math.round(perSecond(({ events }) => events)).toLocaleString("en"),
    perSecond(({ simulatedSeconds }) => simulatedSeconds).toFixed(0),
    perSecond(() => 1).toFixed(2)
  ]
}

const costs = (
  runs: ReadonlyArray<ChallengeRun>,
  stored: Reference.Reference["runs"][string] | undefined
): ReadonlyArray<string> => {
  const cost = (figure: (run: ChallengeRun) => number, storedFigure: number | undefined) => [
    summary(runs.map(figure)).median.toFixed(0),
    Reference.ratio(summary(runs.map((run) => figure(run) / run.yardstick)).median, storedFigure)
  ]
  return [
    ...cost(({ simulate }) => simulate, stored?.simulate),
    ...cost(({ check }) => check, stored?.check),
    ...cost(({ store }) => store, stored?.store),
    ...cost(millis, stored?.together)
  ]
}
