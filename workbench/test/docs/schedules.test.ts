/** Runs the schedules of the table in `docs/services.md`, and compares the times with those of the table. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { runInThisContext } from "node:vm"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { Policy } from "../../../src/index.ts"
import { budgetOf, maxShortLength, unknownReceiver } from "../../../src/services/node/LossDetection.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"
import { inexactTimers, maxOffMillis, timesOfCall } from "../../../test/support/services/inexactClock.ts"
import { unanswered } from "../../../test/support/services/unanswered.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import { root } from "../support/sourceFiles.ts"

const read = (name: string) => readFileSync(join(root, name), "utf8")

const rows = Markdown.rows(read("docs/services.md"), "Sends at, in s")

const scheduleOf = (row: (typeof rows)[number]) =>
  runInThisContext(`(Schedule, Policy) => ${/`(.*)`/.exec(row["Schedule"]!)![1]}`)(Schedule, Policy)

describe("the manual's schedules", () => {
  it("include the best-known ones", () => assert.isAtLeast(rows.length, 8))

  it.effect.each(rows)("send and time out as the table says: $Schedule", (row) =>
    Effect.gen(function* () {
      const { ended, sent } = yield* unanswered("node", scheduleOf(row), 16_000)
      const shown = row["Sends at, in s"]!.split(", ")
      const times = ended === undefined ? [...sent.slice(0, shown.length - 1), "…"] : sent
      assert.deepStrictEqual([times.map(String), String(ended ?? "never")], [shown, row["Times out at, in s"]])
    })
  )

  describe.each(inexactTimers)("on a clock whose timers fire $timers", ({ offMillis }) => {
    it.effect.each(rows)("keep the times of the table: $Schedule", (row) =>
      Effect.gen(function* () {
        const seen = yield* timesOfCall(scheduleOf(row), offMillis, 16_000)
        const shown = [...row["Sends at, in s"]!.split(", "), row["Times out at, in s"]!]
        const expected = shown.map(Number).filter(Number.isFinite)
        assert.isTrue(shown.includes("never") ? seen.length >= expected.length : seen.length === expected.length)
        expected.forEach((seconds, index) => assert.closeTo(seen[index]!, 1_000 * seconds, maxOffMillis))
      })
    )
  })

  it("hold back past the bound of the code", () => {
    for (const characters of [maxShortLength(defaultLimits), budgetOf(defaultLimits)]) {
      const bound = new RegExp(`more than ${characters / 1_024} Ki\\scharacters`)
      assert.match(read("docs/limits.md"), bound)
    }
    assert.match(read("docs/limits.md"), new RegExp(`after ${unknownReceiver.maxSteps}\\ssteps`))
  })
})
