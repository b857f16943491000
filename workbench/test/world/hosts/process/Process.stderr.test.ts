import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { keepLast } from "../../../../world/hosts/ProgramLog.ts"
import { eachLine } from "../../../../world/hosts/process/Process.ts"

/** The part of a log that is kept if it arrives in these pieces. */
const record = (...pieces: ReadonlyArray<string>) => {
  const log: Array<string> = []
  const stderr = Stream.encodeText(Stream.fromIterable(pieces))
  return Effect.as(
    eachLine(stderr, (lines) => Effect.sync(() => lines.forEach(keepLast(log)))),
    log
  )
}

describe("Stderr", () => {
  it.effect("reassembles lines that arrive in chunks, including the last line", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* record("on", "e\ntw", "o\n\nfo", "ur"), ["one", "two", "", "four"])
    })
  )

  it.effect("keeps the last thousand lines", () =>
    Effect.gen(function* () {
      const lines = Array.from({ length: 12_345 }, (_, i) => `line ${i}`)
      const pieces = [0, 1, 2].map((i) =>
        lines
          .slice(i * 5000, (i + 1) * 5000)
          .map((line) => `${line}\n`)
          .join("")
      )
      assert.deepStrictEqual(yield* record(...pieces), lines.slice(-1000))
    })
  )

  it.effect("keeps only the beginning of an overlong line", () =>
    Effect.gen(function* () {
      const [line] = yield* record("x".repeat(1_000_000))
      assert.strictEqual(line, "x".repeat(4000))
      const pieces = Array.from({ length: 10 }, () => "x".repeat(3000))
      assert.deepStrictEqual(yield* record(...pieces, "yes\nno\n"), ["x".repeat(4000), "no"])
    })
  )
})
