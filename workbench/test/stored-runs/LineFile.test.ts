import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { GrowingLists } from "../../data/GrowingList.ts"
import { LongLines, type Take } from "../../stored-runs/LineFile.ts"

const upTo = (length: number) => Array.from({ length }, (_, index) => index)

/** Reads lists from one source, and returns the part of each that had to be parsed. The lists contain only numbers. */
const parsedOf = (lines: ReadonlyArray<string>): ReadonlyArray<string> => {
  const longLines = new LongLines(() => "n0")
  const lists = new GrowingLists<string>()
  return lines.map((line) => {
    const parsed: Array<string> = []
    let value: ReadonlyArray<unknown> = []
    const take: Take<string> = (text, repeated) => {
      parsed.push(text)
      const list = JSON.parse(text).value as ReadonlyArray<unknown>
      const elements = repeated === undefined ? lists.take("n0", list) : repeated.with(list)
      value = elements?.toArray() ?? list
      return repeated !== undefined && elements === undefined ? Result.fail("") : Result.succeed(elements)
    }
    longLines.read(Buffer.from(line), take)
    assert.deepStrictEqual(value, JSON.parse(line).value)
    return parsed.map((text) => (text === line ? "all" : text)).join(", then ")
  })
}

const line = (value: ReadonlyArray<unknown>) => JSON.stringify({ f: "read", value, type: "ok" })

describe("LongLines", () => {
  it("parses only the part of a list that is not repeated", () => {
    const lists = [upTo(100), upTo(200), upTo(200), [...upTo(200), 7, "]"], [...upTo(200), 7, "]", 8]]
    assert.deepStrictEqual(parsedOf(lists.map(line)), ["all", "all", line([]), line([7, "]"]), line([8])])
  })

  it("parses a whole list if it diverges, is shorter, or has mutable elements", () => {
    const known = [line(upTo(100)), line(upTo(200))]
    for (const next of [
      line([...upTo(199), 1990]),
      line([...upTo(199), 0]),
      line(upTo(150)),
      line(upTo(200)).replace(",199]", ",199.0]"),
      line(upTo(200)).replaceAll(",", ", ")
    ]) {
      assert.deepStrictEqual(parsedOf([...known, next]).at(-1), "all", next)
    }
    const added = line([...upTo(200), ["ü"], null])
    assert.deepStrictEqual(parsedOf([...known, added]).at(-1), `${line([["ü"], null])}, then all`)
  })

  it("still reads lists that are written with spaces", () => {
    const spaced = [100, 200, 300, 300].map((length) => line(upTo(length)).replaceAll(",", ", "))
    assert.deepStrictEqual(parsedOf(spaced), ["all", "all", "all", "all"])
  })
})
