/**
 * `npm run search -- --minutes 30` runs the seeded tests with seeds that no gate uses, on all cores, until the time is
 * over. It prints each failure with the command that repeats it, and then exits with 1.
 */
import { execFile } from "node:child_process"
import { randomInt } from "node:crypto"
import { globSync, readFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { join } from "node:path"
import { parseArgs, stripVTControlCharacters } from "node:util"
import { Array } from "effect"

const root = join(import.meta.dirname, "../../..")

/** A kind of test. Each of its turns is one run of Vitest, with seeds of its own. */
interface Lane {
  readonly name: string
  /** The percentage of the time. */
  readonly share: number
  /** The number of seeds that each sweep gets in a turn. */
  readonly seeds: number
  /** Vitest's arguments for the turns, which are taken in rotation. */
  readonly turns: ReadonlyArray<ReadonlyArray<string>>
}

const testsThatMatch = (pattern: RegExp, ...folders: ReadonlyArray<string>): ReadonlyArray<string> =>
  globSync(
    folders.map((folder) => `${folder}/**/*.test.ts`),
    { cwd: root }
  ).filter((file) => pattern.test(readFileSync(join(root, file), "utf8")))

const properties = testsThatMatch(/\.prop\(|\bArbitrary\.(check|sample)/, "test", "workbench/test")
const sweeps = testsThatMatch(/\bsweep\(/, "workbench/test/{challenges,services,nodes}")

const lanes: ReadonlyArray<Lane> = [
  { name: "swarm test, defaults", share: 60, seeds: 4, turns: [["swarm/strategies", "-t", "default .*, seed"]] },
  { name: "swarm test, others", share: 10, seeds: 1, turns: [["swarm/strategies", "-t", "strategy .*, seed"]] },
  { name: "walks", share: 10, seeds: 100, turns: [["replicas/walk", "raft/invariants.sweep"]] },
  { name: "property tests", share: 10, seeds: 10, turns: Array.chunksOf(properties, 10) },
  { name: "other sweeps", share: 10, seeds: 1, turns: Array.chunksOf(sweeps, 1) }
]

const { values } = parseArgs({ options: { minutes: { type: "string", default: "10" } } })
if (!(Number(values.minutes) > 0)) {
  console.error(`--minutes must be a positive number, but it is ${values.minutes}`)
  process.exit(2)
}
const deadline = performance.now() + Number(values.minutes) * 60_000

const firstSeed = randomInt(1e6, 1e9)
let nextSeed = firstSeed
const tallies = lanes.map((lane) => ({ lane, turns: 0, millis: 0, passed: 0, failed: 0 }))
const failures: Array<string> = []

/** Runs a turn of the lane that is furthest behind its share. */
const takeTurn = async (): Promise<void> => {
  const tally = tallies.toSorted(
    (one, other) => one.millis / one.lane.share - other.millis / other.lane.share || one.turns - other.turns
  )[0]!
  const { lane } = tally
  // Each search begins elsewhere in the rotation, so that short searches reach all files between them.
  const args = lane.turns[(firstSeed + tally.turns++) % lane.turns.length]!
  const seeds = { PROPERTY_SEED: String(nextSeed), SWEEP_SEEDS: `${nextSeed}..${nextSeed + lane.seeds - 1}` }
  nextSeed += lane.seeds
  const began = performance.now()
  const { hasFailed, output } = await vitest(args, seeds)
  const count = (outcome: string) => Number(new RegExp(`^ +Tests .*?(\\d+) ${outcome}`, "m").exec(output)?.[1] ?? 0)
  tally.millis += performance.now() - began
  tally.passed += count("passed")
  tally.failed += count("failed")
  if (hasFailed || count("passed") === 0) {
    console.log(output)
    failures.push(...(output.match(/^To repeat a failure: .*\n.*/gm) ?? [`Vitest failed for ${args.join(" ")}`]))
  }
}

const vitest = (args: ReadonlyArray<string>, variables: NodeJS.ProcessEnv) =>
  new Promise<{ readonly hasFailed: boolean; readonly output: string }>((resolve) => {
    const reporters = ["--reporter", "dot", "--reporter", join(import.meta.dirname, "reporter.ts")]
    const command = ["node_modules/vitest/vitest.mjs", "run", "--maxWorkers", "1", ...reporters, ...args]
    // With CI=true, the reporter would refuse the tests that `-t` skips.
    const env = { ...process.env, ...variables, CI: "", GATE: "" }
    execFile(process.execPath, command, { cwd: root, env, maxBuffer: 2 ** 28 }, (error, stdout, stderr) => {
      const output = stripVTControlCharacters(stdout + stderr).replaceAll(/^Skipped, .*\n/gm, "")
      resolve({ hasFailed: error !== null, output })
    })
  })

const work = (): Promise<void> | undefined => (performance.now() < deadline ? takeTurn().then(work) : undefined)

console.log(
  `Searching for ${values.minutes} minutes, from seed ${firstSeed} on. A turn that has begun runs to its end.`
)
await Promise.all(Array.makeBy(availableParallelism(), work))
console.table(
  Object.fromEntries(
    tallies.map(({ failed, lane, millis, passed }) => [
      lane.name,
      { seconds: Math.round(millis / 1000), passed, failed }
    ])
  )
)
console.log(failures.length === 0 ? "The search has found nothing." : failures.join("\n"))
process.exitCode = failures.length === 0 ? 0 : 1
