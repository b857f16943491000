import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { assert, describe, it, onTestFinished } from "@effect/vitest"
import { Array } from "effect"
import { root } from "../support/sourceFiles.ts"
import { lanesOf, testsOf, withFixedSeeds } from "./lanes.ts"

const searchedIn = (folder: string) =>
  lanesOf(folder).flatMap(({ turns }) => turns.flat().filter((arg) => arg.endsWith(".test.ts")))

describe("the lanes of the search", () => {
  const known = [...searchedIn(root), ...Object.keys(withFixedSeeds)]

  it("have every sweep and every test with a list of seeds, unless it has a reason to keep its seeds", () => {
    const seeded = testsOf(root).filter(
      (file) => file.includes(".sweep.") || /\bseeds\b.*\/sweep\.ts/.test(readFileSync(join(root, file), "utf8"))
    )
    assert.deepStrictEqual(Array.difference(seeded, known), [], "use `sweep`, or add the file to `withFixedSeeds`")
  })

  it("have a test of the solutions that only draws from `Random`", () => {
    assert.include(known, "test/challenges/shared/OffsetTree.test.ts")
  })

  it("name only files that exist", () => {
    assert.deepStrictEqual(Array.difference(known, testsOf(root)), [])
  })

  it.each([`process.env["PROPERTY_SEED"]`, "it.prop([])", "Arbitrary.check(all)", "it.each(sweep(5))"])(
    "take a new test in any folder if it or its support has %s",
    (text) => {
      const folder = mkdtempSync(join(tmpdir(), "glomers-lanes-"))
      onTestFinished(() => rmSync(folder, { recursive: true }))
      const seeded = {
        "test/new/direct.slow.test.ts": text,
        "test/new/indirect.test.ts": `import { cases } from "../support/cases.ts"`,
        "workbench/test/new/direct.test.ts": text
      }
      const others = {
        "test/new/unseeded.test.ts": "",
        "test/support/cases.ts": `import { seed } from "./seed.ts"`,
        "test/support/seed.ts": text
      }
      for (const [file, content] of Object.entries({ ...seeded, ...others })) {
        mkdirSync(dirname(join(folder, file)), { recursive: true })
        writeFileSync(join(folder, file), content)
      }
      assert.deepStrictEqual(Array.intersection(testsOf(folder), searchedIn(folder)), Object.keys(seeded))
    }
  )
})
