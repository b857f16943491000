import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { latestChange, SimulatedFile } from "../../../world/disk/SimulatedDisk.ts"
import * as Seeds from "../../../world/time/Seeds.ts"

const bytes = (text: string) => new TextEncoder().encode(text)

const textOf = (file: SimulatedFile) => new TextDecoder().decode(file.read())

/** A file with some of it synced, and some not. */
const make = (synced: string, ...unsynced: ReadonlyArray<string>) => {
  const file = new SimulatedFile()
  file.append(bytes(synced))
  file.sync(latestChange)
  for (const text of unsynced) {
    file.append(bytes(text))
  }
  return file
}

/** Cuts a file to its first byte, and writes behind that. */
const cut = (file: SimulatedFile, rest: string) => {
  file.truncate(1)
  file.append(bytes(rest))
  return file
}

/** A file with a change in its middle that is not synced. */
const written = () => {
  const file = make("abcdef")
  file.writeAt(1, bytes("xy"))
  return file
}

/** The contents of a file after it has lost its page cache, over many seeds. */
const outcomes = (file: () => SimulatedFile) =>
  new Set(
    Array.from({ length: 500 }, (_, seed) => {
      const lost = file()
      lost.lose(Seeds.random(String(seed), "disk"))
      return textOf(lost)
    })
  )

describe("SimulatedFile", () => {
  it("shows writes and truncations before they are synced", () => {
    const file = make("abc", "def")
    assert.strictEqual(textOf(file), "abcdef")
    file.truncate(2)
    file.append(bytes("xy"))
    assert.strictEqual(textOf(file), "abxy")
    file.truncate(0)
    assert.strictEqual(textOf(file), "")
  })

  it("keeps synced data and a prefix of the unsynced writes, and may tear or zero the next write", () => {
    assert.sameMembers(
      [...outcomes(() => make("ab", "cd", "ef"))],
      ["ab", "ab\0\0", "abc", "abc\0", "abcd", "abcd\0\0", "abcde", "abcde\0", "abcdef"]
    )
  })

  it("keeps the data after an overwritten range, which may be torn", () => {
    assert.strictEqual(textOf(written()), "axydef")
    assert.sameMembers([...outcomes(written)], ["abcdef", "axcdef", "axydef"])
  })

  it("may or may not keep an unsynced truncation", () => {
    assert.sameMembers([...outcomes(() => cut(make("abc"), "x"))], ["a", "a\0", "ax"])
    assert.includeMembers([...outcomes(() => cut(make("abc", "d"), ""))], ["abc", "abcd", "a"])
  })

  it("syncs only the writes that preceded the start of the sync", () => {
    const file = make("", "ab")
    const last = latestChange
    file.append(bytes("cd"))
    file.sync(last)
    assert.strictEqual(textOf(file), "abcd")
    file.lose(Seeds.random("1", "disk"), last)
    assert.strictEqual(textOf(file), "ab")
  })

  it.prop(
    "reads like a plain array of bytes",
    [Schema.Array(Schema.Union([Schema.String, Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 5 }))]))],
    ([steps]) => {
      const file = new SimulatedFile()
      let plain: Array<number> = []
      for (const step of steps) {
        if (typeof step === "string") {
          file.append(bytes(step))
          plain.push(...bytes(step))
        } else if (step === 5) {
          file.sync(latestChange)
        } else if (step <= plain.length) {
          file.truncate(step)
          plain = plain.slice(0, step)
        }
      }
      assert.deepStrictEqual([...file.read()], plain)
    }
  )
})
