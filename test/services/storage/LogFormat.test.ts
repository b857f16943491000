import { assert, describe, it, vi } from "@effect/vitest"
import { Arbitrary, Result, Schema } from "effect"
import { crc32 } from "node:zlib"
import * as LogFormat from "../../../src/services/storage/LogFormat.ts"
import { readLog } from "../../support/services/storage/readLog.ts"

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)

const concat = (parts: ReadonlyArray<Uint8Array>) => Uint8Array.from(parts.flatMap((part) => [...part]))

const json = (values: ReadonlyArray<unknown>) => values.map((value) => JSON.stringify(value))

/** The records of some writes, one write at least. */
const Writes = Arbitrary.schema(
  Schema.Array(Schema.Array(Schema.Json)).check(Schema.isMinLength(1), Schema.isMaxLength(5))
)
const Position = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 1_000_000 }))
const Difference = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 255 }))

const frames = (writes: ReadonlyArray<ReadonlyArray<unknown>>) =>
  writes.map((records) => LogFormat.frame(json(records)))

const recordsOf = (bytes: Uint8Array) => json(Result.getOrThrow(readLog(bytes)).records)

const isDamaged = (bytes: Uint8Array) => Result.isFailure(readLog(bytes))

describe("LogFormat", () => {
  it("stores each write on one line, after its checksum", () => {
    assert.strictEqual(text(LogFormat.frame([`{"add":1}`, `{"add":2}`])), `8107f82e [{"add":1},{"add":2}]\n`)
    assert.strictEqual(text(LogFormat.file([`1`])), `4c2f32b8 [1]\n0d4cbb29 []\n`)
  })

  it.prop(
    "reads back its records, whether they were appended or written at once",
    [Writes],
    ([writes]) => {
      const bytes = concat(frames(writes))
      assert.deepStrictEqual(recordsOf(bytes), json(writes.flat()))
      assert.strictEqual(Result.getOrThrow(readLog(bytes)).goodBytes, bytes.length)
      assert.deepStrictEqual(recordsOf(LogFormat.file(json(writes.flat()))), json(writes.flat()))
    },
    { arbitrary: { runs: 200 } }
  )

  it.prop(
    "gives the same result for any damage, wherever the pieces of a file end",
    [Writes, Position, Difference, Position],
    ([writes, position, difference, cut]) => {
      const intact = concat([
        LogFormat.frame([LogFormat.header]),
        ...frames(writes).flatMap((frame) => [frame, LogFormat.seal])
      ])
      const damaged = intact.with(position % intact.length, intact[position % intact.length]! ^ difference)
      for (const bytes of [intact, damaged, damaged.subarray(0, cut % intact.length)]) {
        for (const pieceBytes of [1, 7, 1 + (cut % 200)]) {
          assert.deepStrictEqual(readLog(bytes, pieceBytes), readLog(bytes))
        }
      }
    },
    { arbitrary: { runs: 200 } }
  )

  it.prop(
    "recovers the complete writes from any prefix of a file",
    [Writes, Position],
    ([writes, position]) => {
      const parts = frames(writes)
      const bytes = concat(parts)
      const cut = position % (bytes.length + 1)
      let whole = 0
      let wholeBytes = 0
      while (whole < parts.length && wholeBytes + parts[whole]!.length <= cut) {
        wholeBytes += parts[whole++]!.length
      }
      const contents = Result.getOrThrow(readLog(bytes.subarray(0, cut)))
      assert.deepStrictEqual(json(contents.records), json(writes.slice(0, whole).flat()))
      assert.strictEqual(contents.goodBytes, wholeBytes)
    },
    { arbitrary: { runs: 1000 } }
  )

  it.prop(
    "refuses a file with a corrupt byte, unless its last write looks incomplete, which it then drops",
    [Writes, Position, Difference],
    ([all, at, difference]) => {
      const writes = all.map((records) => [0, ...records])
      const parts = frames(writes)
      const bytes = concat(parts)
      const position = at % bytes.length
      bytes[position]! ^= difference
      const isLast = position >= bytes.length - parts.at(-1)!.length
      const looksIncomplete = isLast && (bytes[position] === 0 || position === bytes.length - 1)
      if (!isDamaged(bytes)) {
        assert.isTrue(looksIncomplete)
        assert.deepStrictEqual(recordsOf(bytes), json(writes.slice(0, -1).flat()))
      }
    },
    { arbitrary: { runs: 2000 } }
  )

  it.prop(
    "refuses a file that was written at once if any byte outside the seal is corrupt",
    [Writes, Position, Difference],
    ([writes, at, difference]) => {
      const bytes = LogFormat.file(json(writes.flat()))
      const position = at % bytes.length
      bytes[position]! ^= difference
      assert.strictEqual(isDamaged(bytes), position < bytes.length - LogFormat.frame([]).length)
    },
    { arbitrary: { runs: 1000 } }
  )

  it("treats the last write as torn if any part is missing, because pages reach the disk in any order", () => {
    const before = LogFormat.frame([`"kept"`])
    const last = LogFormat.frame([`"${"x".repeat(30)}"`, `"${"y".repeat(30)}"`])
    for (let from = 0; from < last.length; from++) {
      for (let to = from + 1; to <= last.length; to++) {
        assert.deepStrictEqual(recordsOf(concat([before, last.slice().fill(0, from, to)])), [`"kept"`])
      }
    }
  })

  it.prop(
    "refuses a sealed file with a corrupt record, and reads all records if only seals are damaged",
    [Writes, Position, Difference],
    ([all, at, difference]) => {
      const writes = all.map((records) => [0, ...records])
      const parts = frames(writes).flatMap((frame) => [frame, LogFormat.seal])
      const bytes = concat(parts)
      const position = at % bytes.length
      bytes[position]! ^= difference
      let end = 0
      const changed = parts.find(({ length }) => (end += length) > position)
      assert.strictEqual(isDamaged(bytes), changed !== LogFormat.seal)
      if (changed === LogFormat.seal) {
        assert.deepStrictEqual(recordsOf(bytes), json(writes.flat()))
      }
    },
    { arbitrary: { runs: 1000 } }
  )

  it("finds a file's format before its first record, even after a seal", () => {
    const first = LogFormat.frame([LogFormat.header, "1"])
    for (const bytes of [first, concat([LogFormat.seal, first])]) {
      const { format, records } = Result.getOrThrow(readLog(bytes))
      assert.deepStrictEqual([format, records], [LogFormat.format, [1]])
    }
  })

  it("does not take the first record after a lone header for another header", () => {
    const record = { format: { name: "run", version: 1, since: "0.2.0" } }
    const bytes = concat([LogFormat.file([LogFormat.header]), ...frames([[record]])])
    const { format, records } = Result.getOrThrow(readLog(bytes))
    assert.deepStrictEqual([format, records], [LogFormat.format, [record]])
  })

  it("reports which record is damaged, and at which byte", () => {
    const parts = frames([[1, 2], [3], [4]])
    const bytes = concat(parts)
    bytes[parts[0]!.length + 10]! ^= 1
    assert.deepStrictEqual(readLog(bytes), Result.fail({ record: 3, byte: parts[0]!.length, cause: undefined }))
  })

  it("does not skip a damaged frame that is as short as a seal", () => {
    assert.isTrue(isDamaged(concat([LogFormat.frame(["1"]).subarray(0, -1), LogFormat.seal])))
  })

  it("does not mistake text inside a torn record for a write", () => {
    const inner = text(LogFormat.frame([`1`]))
    const whole = LogFormat.frame(json([inner, "and more"]))
    assert.deepStrictEqual(recordsOf(whole.subarray(0, whole.length - 1)), [])
  })
})

describe("the checksum of a frame", () => {
  it("is the CRC-32 of gzip, as in the files of every release", () => {
    for (const records of [[], ["1"], json(["é𝄞", { add: 2 }]), json(["x".repeat(100_000)])]) {
      const frame = LogFormat.frame(records)
      assert.strictEqual(Number.parseInt(text(frame.subarray(0, 8)), 16), crc32(frame.subarray(9, -1)))
    }
  })
})

describe("a line with many texts that look like the start of a frame", () => {
  const frame = LogFormat.frame([JSON.stringify(`\\" ] deadbeef [\\`.repeat(1_000))])

  it("is a torn write, and at most one of those texts is tried as a frame", () => {
    const decode = vi.spyOn(TextDecoder.prototype, "decode")
    const contents = readLog(frame.subarray(0, -5))
    const tried = decode.mock.calls.length
    decode.mockRestore()
    assert.strictEqual(Result.getOrThrow(contents).goodBytes, 0)
    assert.isAtMost(tried, 1)
  })

  it("is damage if it ends with a whole frame", () => {
    const joined = Buffer.concat([frame.subarray(0, -1), Uint8Array.of(0), frame])
    assert.isTrue(Result.isFailure(readLog(joined)))
  })
})
