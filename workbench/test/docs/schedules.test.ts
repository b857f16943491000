/** Runs the schedules of the table in `docs/services.md`, and compares the times with those of the table. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { runInThisContext } from "node:vm"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { Policy } from "../../../src/index.ts"
import { maxCost, unknownReceiver } from "../../../src/services/node/LossDetection.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"
import { unanswered } from "../../../test/support/services/unanswered.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import { root } from "../support/sourceFiles.ts"

const read = (name: string) => readFileSync(join(root, name), "utf8")

const rows = Markdown.rows(read("docs/services.md"), "Sends at, in s")

describe("the manual's schedules", () => {
  it("include the best-known ones", () => assert.isAtLeast(rows.length, 8))

  it.effect.each(rows)("send and time out as the table says: $Schedule", (row) =>
    Effect.gen(function* () {
      const [, code] = /`(.*)`/.exec(row["Schedule"]!)!
      const { ended, sent } = yield* unanswered(
        "node",
        runInThisContext(`(Schedule, Policy) => ${code}`)(Schedule, Policy),
        16_000
      )
      const shown = row["Sends at, in s"]!.split(", ")
      const times = ended === undefined ? [...sent.slice(0, shown.length - 1), "…"] : sent
      assert.deepStrictEqual([times.map(String), String(ended ?? "never")], [shown, row["Times out at, in s"]])
    })
  )

  it("hold back past the bound of the code", () => {
    const bound = new RegExp(`than ${maxCost(defaultLimits) / 1_024} Ki\\scharacters`)
    assert.match(read("src/services/Node.ts"), bound)
    assert.match(read("docs/limits.md"), bound)
    assert.match(read("docs/limits.md"), new RegExp(`after ${unknownReceiver.maxSteps}\\ssteps`))
  })
})
