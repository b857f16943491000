import { assert, describe, it } from "@effect/vitest"
import { defaultOptions } from "../../checkers/Verdict.ts"
import { checker } from "../../checkers/SetChecker.ts"
import { ok, type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const add = (value: unknown) => ok(0, "add", value)

const read = (...values: ReadonlyArray<unknown>) => ok(1, "read", null, values)

// One second passes between two entries.
const results = (...entries: ReadonlyArray<TinyEntry>) =>
  checker("add")(tinyHistory(...entries), defaultOptions).results

/** The quantiles where all values are the same. */
const all = (value: number) => ({ minimum: value, median: value, p95: value, p99: value, maximum: value })

describe("SetFull", () => {
  it("calls an element stable, with a latency of 0, if every read after its addition contains it", () => {
    const { validity, stableCount, stableLatencies } = results(...add(1), ...read(1))
    assert.deepStrictEqual([validity, stableCount], [true, 1])
    assert.deepStrictEqual(stableLatencies, all(0))
  })

  it("measures staleness from an element's acknowledgement to the last read without it", () => {
    const result = results(...add(1), ...read(), ...read(), ...read(1))
    assert.deepStrictEqual([result.validity, result.staleCount, result.stale], [true, 1, [1]])
    assert.deepStrictEqual(result.stableLatencies, all(3000))
    assert.deepInclude(result.worstStale[0], {
      element: 1,
      outcome: "stable",
      stableLatency: 3000,
      lostLatency: null
    })
  })

  it("starts the clock at the first read with the element if that comes before the acknowledgement", () => {
    const result = results([0, "invoke", "add", 1], ...read(1), ...read(), [0, "ok", "add", 1], ...read(1))
    assert.strictEqual(result.stableLatencies?.maximum, 1000)
  })

  it("calls an element lost if it was known before the last read without it began", () => {
    const result = results(...add(1), ...add(2), ...read(1, 2), ...read(2), ...read(2))
    assert.deepStrictEqual([result.validity, result.lostCount, result.lost], [false, 1, [1]])
    assert.deepStrictEqual(result.lostLatencies, all(3000))
  })

  it("orders reads by invocation, not by completion", () => {
    const overlapping: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [2, "invoke", "read"],
      [2, "ok", "read", [1]],
      [1, "ok", "read", []]
    ]
    assert.strictEqual(results(...add(1), ...overlapping).lostCount, 0)
    const interleaved: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [2, "invoke", "read"],
      [3, "invoke", "read"],
      [3, "ok", "read", []],
      [2, "ok", "read", [1]],
      [1, "ok", "read", []]
    ]
    assert.strictEqual(results(...add(1), ...interleaved).lostCount, 1)
  })

  it("calls an element never read if no read began after it, or if it is not known to exist", () => {
    const concurrent: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [0, "ok", "add", 1],
      [1, "ok", "read", []]
    ]
    const unknown: ReadonlyArray<TinyEntry> = [
      [0, "invoke", "add", 2],
      [0, "info", "add", 2]
    ]
    const result = results([0, "invoke", "add", 1], ...concurrent)
    assert.deepStrictEqual(result.neverRead, [1])
    const later = results(...unknown, ...add(3), ...read(3))
    assert.deepStrictEqual([later.neverRead, later.stableCount, later.validity], [[2], 1, true])
  })

  it("returns unknown for a history without a stable element", () => {
    assert.strictEqual(results(...add(1)).validity, "unknown")
    assert.strictEqual(results().validity, "unknown")
  })

  it("ignores reads that failed", () => {
    const failed: ReadonlyArray<TinyEntry> = [
      [1, "invoke", "read"],
      [1, "fail", "read", null]
    ]
    assert.strictEqual(results(...add(1), ...read(1), ...failed).stableCount, 1)
  })
})
