import { assert, describe, it } from "@effect/vitest"
import { Duration, Schema } from "effect"
import { unansweredFinalReads } from "../../checkers/FinalReads.ts"
import type { Operation } from "../../record/History.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import { finalRead, uniqueWrites, type UniqueWritesOptions } from "../../workloads/Generators.ts"
import * as LinKv from "../../workloads/LinKv.ts"
import * as TxnRwRegister from "../../workloads/TxnRwRegister.ts"
import type { Generator, WorkloadOptions } from "../../workloads/Workload.ts"
import { type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const Small = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 12 }))

const take = (options: UniqueWritesOptions, count: number, seed: string) => {
  const writes = uniqueWrites(Seeds.random(seed, "writes"), options)
  return Array.from({ length: count }, () => writes.next())
}

describe("UniqueWrites", () => {
  it.prop(
    "writes 1, 2, 3, … to each key up to the maximum, and uses the given number of keys at a time",
    [Small, Small, Schema.String],
    ([keyCount, maxWritesPerKey, seed]) => {
      const written = new Map<number, number>()
      let newest = keyCount - 1
      for (const operation of take({ keyCount, maxWritesPerKey }, 500, seed)) {
        newest = Math.max(newest, operation.key)
        if (operation.f === "w") {
          assert.strictEqual(operation.value, (written.get(operation.key) ?? 0) + 1)
          assert.isAtMost(operation.value, maxWritesPerKey)
          written.set(operation.key, operation.value)
        }
      }
      // Each later key replaced a key that was full.
      const full = [...written.values()].filter((count) => count === maxWritesPerKey).length
      assert.isAtMost(newest - keyCount + 1, full)
    }
  )

  it("uses ten keys by default, and the last key most often", () => {
    const operations = take({ keyCount: undefined, maxWritesPerKey: 1_000_000 }, 20_000, "0")
    const share = (key: number) => operations.filter((operation) => operation.key === key).length / operations.length
    assert.strictEqual(Math.max(...operations.map(({ key }) => key)), 9)
    assert.closeTo(share(9), 512 / 1023, 0.02)
    assert.closeTo(share(8), 256 / 1023, 0.02)
    assert.closeTo(share(5), 32 / 1023, 0.01)
  })

  it("reads as often as it writes as long as no key is full", () => {
    const operations = take({ keyCount: 5, maxWritesPerKey: 1_000_000 }, 20_000, "0")
    assert.closeTo(operations.filter(({ f }) => f === "r").length / operations.length, 0.5, 0.02)
  })
})

/** The number of reads that a client makes if they fail with these errors in turn. */
const readsWith = (...errors: ReadonlyArray<unknown>) => {
  const generator = finalRead()(0)
  let count = 0
  while (generator.next(0) !== undefined) {
    const error = errors[count++]
    generator.observe!({ type: "invoke" } as Operation)
    generator.observe!({ type: error === undefined ? "ok" : "fail", error } as Operation)
  }
  return count
}

/** The values for which the client of n0 asks in the end if the first request gets no reply. */
const askedWith = (generators: ((thread: number) => Generator) | undefined) => {
  const generator = generators!(0)
  const values: Array<unknown> = []
  for (let next = generator.next(0); next !== undefined; next = generator.next(0)) {
    values.push(next.value)
    generator.observe!({ type: "invoke" } as Operation)
    generator.observe!((values.length > 1 ? { type: "ok" } : { type: "info", error: ["timeout", "no"] }) as Operation)
  }
  return values
}

const read = (process: number, type: "ok" | "fail"): ReadonlyArray<TinyEntry> => [
  [process, "invoke", "read", null, { final: true }],
  [process, type, "read", type === "ok" ? [] : null, { final: true }]
]

describe("A final read", () => {
  it("is tried up to three times without a reply, but is not retried after a permanent error", () => {
    assert.strictEqual(readsWith(), 1)
    assert.strictEqual(readsWith(["not-supported", ""]), 1)
    assert.strictEqual(readsWith("net-timeout"), 2)
    assert.strictEqual(readsWith(["timeout", "no reply from lin-kv"]), 2)
    assert.strictEqual(readsWith("indeterminate: timeout: no reply to read from n1 within 5s"), 2)
    assert.strictEqual(readsWith("indeterminate: not-supported: "), 1)
    assert.strictEqual(readsWith("net-timeout", "net-timeout", "net-timeout", "net-timeout"), 3)
  })

  it("is tried up to ten times with growing pauses if the node is temporarily unavailable", () => {
    assert.strictEqual(readsWith(["txn-conflict", "locked by another transaction"]), 2)
    assert.strictEqual(readsWith("indeterminate: temporarily-unavailable: busy"), 2)
    assert.strictEqual(readsWith(...Array.from({ length: 20 }, () => ["abort", ""])), 10)
    const pauses = [0, 1].map((thread) => {
      const generator = finalRead()(thread)
      return ["txn-conflict", "txn-conflict", undefined].map((error) => {
        const pause = Duration.toMillis(generator.pause!())
        generator.next(thread)
        generator.observe!({ type: error === undefined ? "ok" : "fail", error: [error, ""] } as Operation)
        return pause
      })
    })
    assert.deepStrictEqual(pauses, [
      [0, 10, 20],
      [0, 11, 22]
    ])
  })

  it("is also retried for each key", () => {
    const options = { nodeIds: ["n0"], maxTxnLength: 1, finalReads: true } as unknown as WorkloadOptions
    const main = { next: () => undefined, keys: () => [7, 8], writtenKeys: new Set([7, 8]) }
    assert.deepStrictEqual(askedWith(LinKv.workload.finalGenerator!(options, main, null!)), [
      [7, null],
      [7, null],
      [8, null]
    ])
    assert.deepStrictEqual(askedWith(TxnRwRegister.workload.finalGenerator!(options, main, null!)), [
      [["r", 7, null]],
      [["r", 7, null]],
      [["r", 8, null]]
    ])
  })

  it("counts as answered if the successor of its process got a reply", () => {
    const history = tinyHistory(...read(1, "fail"), ...read(3, "ok"))
    assert.deepStrictEqual(unansweredFinalReads(history, { concurrency: 2, nodeCount: 2 }), [])
  })

  it("is reported with the error that the node gave", () => {
    const [invocation, failure] = tinyHistory(...read(1, "fail"))
    const history = [invocation!, { ...failure!, error: ["key-does-not-exist", "no such key"] }]
    assert.strictEqual(
      unansweredFinalReads(history, { concurrency: 2, nodeCount: 2 })[0]!.message,
      "The final read of n1 did not succeed: it ended with key-does-not-exist: no such key."
    )
  })

  it("counts as unanswered if its client never got a reply", () => {
    const history = tinyHistory(...read(0, "fail"), ...read(0, "ok"), ...read(1, "fail"), ...read(1, "fail"))
    const found = unansweredFinalReads(history, { concurrency: 2, nodeCount: 2 })
    assert.deepStrictEqual(
      found.map(({ message }) => message),
      ["The final read of n1 did not succeed."]
    )
  })
})
