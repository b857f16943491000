/** `npm run fuzz`: valid requests in the midst of hostile input, to every strategy, with one seed after the other. */
import { Clock, Console, Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { everyStrategy } from "../verification/fuzz/everyStrategy.ts"

interface Options {
  readonly seconds: number
  readonly megabytes: number
  readonly seed: number
  readonly requests: number
}

/** Runs seeds until the time is up, and fails if a node misbehaved. */
export const fuzzFor = Effect.fn("fuzz")(function* ({ megabytes, requests, seconds, seed }: Options) {
  const end = (yield* Clock.currentTimeMillis) + seconds * 1000
  let characters = 0
  let next = seed
  while (characters < megabytes * 1e6 && (yield* Clock.currentTimeMillis) < end) {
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
).pipe(Command.withDescription("Look for input that a node does not hold out against"))
