import { assert, describe, it } from "@effect/vitest"
import { Order, Result, Schema } from "effect"
import * as Registers from "../../../src/challenges/6-transactions/Registers.ts"
import { maxContentLength } from "../../../src/protocol/Limits.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { MicroOperation } from "../../../src/protocol/WorkloadCalls.ts"

const execute = <Version>(registers: Registers.Registers<Version>, ...txn: ReadonlyArray<MicroOperation>) =>
  Result.getOrThrow(Registers.execute(registers, txn))

const read = <Version>(registers: Registers.Registers<Version>, ...keys: ReadonlyArray<Schema.Json>) =>
  execute(registers, ...keys.map((key) => ["r", key, null] as const)).completed.map(([, , value]) => value)

const Write = Schema.Struct({
  version: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 50 })),
  keys: Schema.Array(Schema.Literals(["a", "b", "c"]))
})

describe("Registers", () => {
  it("return null for a key that was never written", () => {
    assert.deepStrictEqual(read(Registers.empty, 1, "x", [], {}), [null, null, null, null])
  })

  it("show uncommitted writes only to their own transaction", () => {
    const registers = Registers.write(Registers.empty, [["x", "old"]])
    const { completed, writes } = execute(
      registers,
      ["r", "x", null],
      ["w", "x", "new"],
      ["r", "x", null],
      ["r", "y", null],
      ["w", "y", 1],
      ["r", "y", null]
    )
    assert.deepStrictEqual(completed, [
      ["r", "x", "old"],
      ["w", "x", "new"],
      ["r", "x", "new"],
      ["r", "y", null],
      ["w", "y", 1],
      ["r", "y", 1]
    ])
    assert.deepStrictEqual(read(registers, "x", "y"), ["old", null])
    assert.deepStrictEqual(read(Registers.write(registers, writes), "x", "y"), ["new", 1])
  })

  it("keep only a transaction's last write to each key, even if it writes null", () => {
    const registers = Registers.write(Registers.empty, [["x", "old"]])
    const { completed, writes } = execute(registers, ["w", "x", 1], ["w", "y", 5], ["w", "x", null], ["r", "x", null])
    assert.deepStrictEqual(completed[3], ["r", "x", null])
    assert.deepStrictEqual(writes, [
      ["x", null],
      ["y", 5]
    ])
  })

  it("accept an empty transaction", () => {
    assert.deepStrictEqual(execute(Registers.empty), { completed: [], writes: [] })
  })

  it("compare keys by value", () => {
    const texts = `0 "0" null "null" false "" [] {} [0] ["0"] [[0]] {"a":1} {"a":[1,{"b":null}]} {"b":1} "constructor"
      "__proto__" 1.5 9007199254740992 9007199254740993 {"rawJSON":"9007199254740993"}`.split(/\s+/)
    const keys = () => texts.map((text) => parseJson(text) as Schema.Json)
    const registers = Registers.write(Registers.empty, [
      ...keys().map((key, index) => [key, index] as const),
      [{ x: 1, y: [2] }, "found"]
    ])
    assert.deepStrictEqual(read(registers, ...keys()), [...texts.keys()])
    assert.deepStrictEqual(read(registers, { y: [2], x: 1 }, -0), ["found", 0])
  })

  it("run a transaction whose reply has the maximum length, and refuse one more character", () => {
    const registers = Registers.write(Registers.empty, [[1, "x".repeat(1 << 20)]])
    const reads = Array.from({ length: 63 }, () => ["r", 1, null] as const)
    const padded = (length: number) => [...reads, ["w", 2, "y".repeat(length)] as const]
    const withEmptyValues = JSON.stringify(padded(0).map(([f, key]) => [f, key, ""]))
    const room = maxContentLength - withEmptyValues.length - reads.length * (1 << 20)
    assert.isTrue(Result.isSuccess(Registers.execute(registers, padded(room))))
    assert.match(Result.getOrThrow(Result.flip(Registers.execute(registers, padded(room + 1)))).text, /longer than/)
  })

  it.prop(
    "converge to the latest write of each key, regardless of the order of writes",
    [Schema.Array(Write), Schema.Int],
    ([all, seed]) => {
      const rotated = all.map((_, i) => all[(i + Math.abs(seed % 1_000)) % all.length]!)
      const latest = (["a", "b", "c"] as const).map(
        (key) => Math.max(0, ...all.filter(({ keys }) => keys.includes(key)).map(({ version }) => version)) || null
      )
      for (const order of [all, rotated, all.toReversed()]) {
        const written = order.flatMap(({ keys, version }) => keys.map((key) => [key, version, version] as const))
        assert.deepStrictEqual(read(Registers.merge(Registers.empty, written, Order.Number), "a", "b", "c"), latest)
      }
    }
  )
})
