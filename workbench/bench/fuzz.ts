/**
 * `npm run fuzz`: with one seed after the other, sends every strategy valid requests in the midst of hostile input, and
 * has the workbench judge a node of every workload whose messages are spoiled.
 */
import { Clock, Console, Effect, FileSystem } from "effect"
import { Command, Flag } from "effect/cli"
import * as SpoiledRun from "../testbed/spoiled/SpoiledRun.ts"
import { everyStrategy } from "../verification/fuzz/everyStrategy.ts"
import { workloadNames } from "../workloads/Workloads.ts"

interface Options {
  readonly seconds: number
  readonly megabytes: number
  readonly seed: number
  readonly requests: number
}

/** Runs seeds until the time is up, and fails if a node misbehaved or the workbench had an internal error. */
export const fuzzFor = Effect.fn("fuzz")(function* ({ megabytes, requests, seconds, seed }: Options) {
  const end = (yield* Clock.currentTimeMillis) + seconds * 1000
  let characters = 0
  let next = seed
  while (characters < megabytes * 1e6 && (yield* Clock.currentTimeMillis) < end) {
    yield* spoilEveryWorkload(next)
    const run = yield* everyStrategy(String(next++), requests)
    characters += run.characters
    if (run.problems.length > 0) {
      yield* Console.error(run.problems.join("\n"))
      return yield* Effect.fail("a node did not hold out")
    }
  }
  const memory = (process.memoryUsage().rss / 1e6).toFixed(0)
  const input = `${(characters / 1e6).toFixed(0)} MB of hostile input`
  yield* Console.log(`Seeds ${seed} to ${next - 1}: ${input}, every request answered once, ${memory} MB of memory`)
  yield* Console.log(`${(next - seed) * workloadNames.length} runs with spoiled messages had no internal error`)
})

/** Keeps the runs of a seed only if one of them had an internal error. */
const spoilEveryWorkload = Effect.fnUntraced(function* (seed: number) {
  const fileSystem = yield* FileSystem.FileSystem
  const directory = yield* fileSystem.makeTempDirectory({ prefix: "glomers-fuzz-" })
  const runs = yield* Effect.forEach(workloadNames, (_, place) =>
    SpoiledRun.run(seed * workloadNames.length + place, directory)
  )
  const problems = runs.flatMap((run) => run.problems)
  if (problems.length > 0) {
    yield* Console.error(
      [...problems, `The runs are in ${directory}. To repeat them: npm run fuzz -- --seed ${seed}`].join("\n")
    )
    return yield* Effect.fail("the workbench had an internal error")
  }
  yield* fileSystem.remove(directory, { recursive: true })
})

export const fuzz = Command.make(
  "fuzz",
  {
    seconds: Flag.Int("seconds").pipe(
      Flag.withDescription("Begins no further seed after so long"),
      Flag.withDefault(60)
    ),
    megabytes: Flag.Int("megabytes").pipe(Flag.withDescription("Or after so much input"), Flag.withDefault(1_000_000)),
    seed: Flag.Int("seed").pipe(Flag.withDescription("The first seed"), Flag.withDefault(1)),
    requests: Flag.Int("requests").pipe(Flag.withDescription("To each strategy, for a seed"), Flag.withDefault(100))
  },
  fuzzFor
).pipe(Command.withDescription("Look for input that breaks a node, and for output of a node that breaks the workbench"))
