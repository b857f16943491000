import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { claimOf } from "../support/explain/claims.ts"
import { explain } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"

describe("a store", () => {
  it.effect("is not blamed for a stale read that the node repeated", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("files-keys-by-node", "txn-list-append", { rate: 100 })
      assert.isTrue(
        all.some(({ explanation }) => explanation!.steps.some(({ notes }) => /OUT OF DATE/.test(`${notes}`)))
      )
      assert.deepStrictEqual(
        all.flatMap(({ cause }) => cause ?? []),
        []
      )
      assert.notMatch(all.flatMap(({ explanation }) => explanation!.facts).join(), /lww-kv answered/)
    })
  )

  it.effect("is shown to have passed on a write that a transaction missed", () =>
    Effect.gen(function* () {
      const operations = [
        ["append", 9, 1],
        ["r", 9, null]
      ].map((step, client) => ({ time: client * 1e8, client, f: "txn", value: [step] }))
      const { all } = yield* explain("files-keys-by-node", "txn-list-append", { operations, finalReads: false })
      assert.containSubset(claimOf(all[0]!.explanation!.facts[0]!), { kind: "relayed", node: "n1", src: "n0" })
    })
  )

  it.effect("is only observed if the failure is not about the value that a node missed there", () =>
    Effect.gen(function* () {
      const { all } = yield* explain("adds-alone-with-statistics", "g-counter", { kv: "stale" })
      const { cause, explanation } = all.find(({ name }) => name === "final-read-unacceptable")!
      assert.isUndefined(cause)
      assert.includeMembers(
        explanation!.facts.map((fact) => claimOf(fact).kind),
        ["observed", "stalest"]
      )
    })
  )

  it.each([
    { written: 7, cause: "blind-write" },
    { written: 9, cause: undefined }
  ])("gives the cause $cause for a total that went back if $written replaced 8", ({ cause, written }) => {
    const { call, explain, store } = script("g-counter")
    call(0, { type: "add", delta: 9 }, 9, {})
    const first = call(0, { type: "read" }, null, { value: 8 }, 8)
    const second = call(0, { type: "read" }, null, { value: 7 }, 7, {}, () => {
      store.read("n1", "sum", 6)
      store.write("n0", "sum", 8)
      store.write("n1", "sum", written)
    })
    const facts = { node: "n0", before: 8, returned: 7 }
    assert.strictEqual(explain({ kind: "went-back", ...facts }, [first, second]).cause?.kind, cause)
  })
})
