/** Measures how many seeds show each race, and compares the shares with the manual's table. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "@effect/vitest"
import { Array, Effect, Exit, Record } from "effect"
import { run } from "../../exports/vitest/simulated.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import { overdraws, racy } from "../support/exports/vitest/races.ts"
import { root } from "../support/sourceFiles.ts"

const races = {
  "Check, then act": racy["cache loads once"],
  "A lost update": racy["tickets differ (pipe)"],
  "A leaked permit": racy["permit is returned"],
  "A lost wake-up": racy["mailbox wakes"],
  "The wallet above": overdraws
}

const context = { task: { name: "has no race", file: { filepath: import.meta.filename } } }

const shareOfSeeds = Effect.fnUntraced(function* (race) {
  const exits = yield* Effect.forEach(Array.range(1, 1000), (seed) => Effect.exit(run(race, String(seed), context)))
  return `${((100 * exits.filter(Exit.isFailure).length) / exits.length).toPrecision(2)} %`
})

it.effect("each race shows under as many seeds as the manual says", () =>
  Effect.gen(function* () {
    const page = readFileSync(join(root, "workbench/docs/races-between-fibers.md"), "utf8")
    const stated = Record.fromEntries(Markdown.rows(page, "Race").map((row) => [row.Race, row["Seeds that show it"]]))
    assert.deepStrictEqual(yield* Effect.all(Record.map(races, shareOfSeeds)), stated)
  })
)
