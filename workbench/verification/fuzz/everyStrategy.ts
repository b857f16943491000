/** Every strategy of every challenge, for the fuzzer to take one after the other. */
import { Effect } from "effect"
import { challenges } from "../../../src/challenges/registry.ts"
import * as Fuzzer from "./Fuzzer.ts"

const strategies = challenges.flatMap(({ id, strategies, workload }) =>
  Object.entries(strategies).map(([name, { layer }]) => ({ name: `${id} ${name}`, layer, workload }))
)

/** Sends a number of seeded requests to each strategy's node. Returns the problems of each, and the amount of input. */
export const everyStrategy = Effect.fnUntraced(function* (seed: string, requests: number) {
  const runs = yield* Effect.forEach(strategies, ({ layer, name, workload }) =>
    Effect.map(Fuzzer.run(layer, workload, seed, requests), ({ characters, problems }) => ({
      characters,
      problems: problems.map((problem) => `${name}, seed ${seed}: ${problem}`)
    }))
  )
  return {
    characters: runs.reduce((sum, { characters }) => sum + characters, 0),
    problems: runs.flatMap(({ problems }) => problems)
  }
})
