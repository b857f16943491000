/** The API of the pages for sweeps: the list, and the details of a sweep with the distributions of its figures. */
import { Array, Cache, Duration, Effect, Exit, Option, Struct } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { faultNames } from "../../../pages/data/ReportPage.ts"
import type { Sweep, SweepDetails } from "../../../pages/data/ServerApi.ts"
import { fromArguments, toArguments } from "../../../plan/Scenario.ts"
import * as SeedSet from "../../../plan/SeedSet.ts"
import * as SweepRecord from "../../../stored-runs/SweepRecord.ts"
import * as Tally from "../../../search/Tally.ts"
import * as ProgramFlags from "../../command-flags/ProgramFlags.ts"
import { queriedPath, Refusal, Store } from "./Store.ts"
import { pathInStore } from "../../output/Output.ts"

/** `/api/sweeps` and `/api/sweep?path=`. */
export const layer = HttpRouter.use(
  Effect.fnUntraced(function* (router) {
    const { locate, root } = yield* Store
    const read = Effect.fnUntraced(function* (folder: string) {
      return Option.map(yield* SweepRecord.load(folder), (record) => summaryOf(pathInStore(root, folder), record))
    })
    const known = yield* Cache.makeWith(read, {
      capacity: Number.POSITIVE_INFINITY,
      // A complete sweep no longer changes.
      timeToLive: (exit) =>
        Exit.isSuccess(exit) && Option.exists(exit.value, ({ runs, seeds }) => runs === seeds) ? Duration.infinity : 0
    })
    const sweeps = Effect.gen(function* () {
      const folders = yield* SweepRecord.folders(root)
      const found = yield* Effect.forEach(folders, (folder) => Cache.get(known, folder), { concurrency: 4 })
      return HttpServerResponse.jsonUnsafe(Array.getSomes(found))
    })
    const sweep = Effect.gen(function* () {
      const path = yield* queriedPath("Which sweep?")
      const record = yield* Effect.flatMap(locate(path), SweepRecord.load)
      return Option.isSome(record)
        ? HttpServerResponse.jsonUnsafe(detailsOf(path, record.value))
        : yield* Refusal.notFound("sweep there")
    })
    yield* router.add("GET", "/api/sweeps", sweeps)
    yield* router.add("GET", "/api/sweep", sweep)
  })
)

const summaryOf = (path: string, { began, plan, seeds, shown, tally }: SweepRecord.SweepRecord): Sweep => {
  const { challenge, nodes, options, workload } = plan
  const { figures, findings, ...counts } = tally
  const messages = figures[Tally.messagesPerOperation]
  return {
    path,
    began,
    challenge: challenge ?? workload,
    strategy: "bin" in nodes ? nodes.bin : nodes.strategy,
    faults: faultNames(options),
    seeds: SeedSet.size([seeds]),
    ...counts,
    findings: Object.entries(findings)
      .map(([name, finding]) => Object.assign({ name, run: shown[name] ?? null }, finding))
      .toSorted((left, right) => right.runs - left.runs),
    messagesPerOperation: messages === undefined ? null : Tally.quantiles(messages).median
  }
}

const detailsOf = (path: string, record: SweepRecord.SweepRecord): SweepDetails => ({
  ...summaryOf(path, record),
  arguments: withoutProgram(record.arguments),
  program: "bin" in record.plan.nodes ? record.plan.nodes.bin : null,
  programWords: ProgramFlags.wordsOf(record.plan.nodes),
  firstSeed: record.seeds.first,
  seconds: record.millis / 1000,
  figures: Object.entries(record.tally.figures).map(([name, distribution]) => {
    const { median, p95, p99 } = Tally.quantiles(distribution)
    return { name, median, p95, p99, counts: Tally.counts(distribution) }
  })
})

const withoutProgram = (words: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { challenge, flags } = fromArguments(words)
  return toArguments({ challenge, flags: Struct.omit(flags, ["bin", "simulated"]) })
}
