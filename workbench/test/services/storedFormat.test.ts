import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { sourceFiles } from "../support/sourceFiles.ts"

describe("stored data", () => {
  it("has its formats in the manual, with their versions and releases", () => {
    const sources = sourceFiles.map((file) => readFileSync(file, "utf8")).join("")
    const formats = Array.from(
      sources.matchAll(/\{ name: "(\w+)", version: (\d+), since: "([\d.]+)" \}/g),
      ([, ...columns]) => columns
    )
    const manual = readFileSync("workbench/docs/compatibility.md", "utf8")
    const rows = Array.from(manual.matchAll(/^\| `(\w+)` +\| (\d+) +\| ([\d.]+) +\|/gm), ([, ...columns]) => columns)
    assert.isAbove(rows.length, 3)
    assert.sameDeepMembers(formats, rows)
  })
})
