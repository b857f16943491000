import { assert, describe, inject, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import * as Fields from "../../support/cli/json/Fields.ts"

const read = (file: string) => readFileSync(`${import.meta.dirname}/${file}`, "utf8")

/** The fields that `record.ts` has recorded. Each begins with its command. */
const released = read("released.txt").trimEnd().split("\n")

/** A field without its type. */
const placeOf = (field: string): string => field.replace(/ \w+$/, "")

describe("the output of --json", () => {
  it("has been recorded for every command that has the flag", () => {
    const commands = read("../surface.txt").matchAll(/^glomers (\w+)\n(?: .*\n)*? {2}--json\n/gm)
    assert.sameMembers(
      [...new Set(released.map((field) => field.split(" ")[0]))],
      Array.from(commands, ([, name]) => name)
    )
  })

  it("has every field of every release, with the same type", () => {
    const now = Fields.of(inject("executable"))
    // A field that was null may have a value of any type.
    const places = new Set(Array.from(now, placeOf))
    const lost = released.filter((field) => !(field.endsWith(" null") ? places.has(placeOf(field)) : now.has(field)))
    assert.deepStrictEqual(lost, [])
  })
})
