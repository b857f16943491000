import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as LogTotals from "../../../src/challenges/4-counter/LogTotals.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"

const log = (node: number, incarnation = 1) => ({ node: NodeId.make(`n${node}`), incarnation })

const Addition = Schema.Struct({
  node: Schema.Literals([0, 1]),
  incarnation: Schema.Literals([1, 2]),
  delta: Schema.Int.check(Schema.isBetween({ minimum: -9, maximum: 9 }))
})

const { apply, element, initial, merge, snapshot } = LogTotals.fold((total, delta) => total + delta)

const add = (totals: LogTotals.LogTotals, delta: number, node: number, incarnation?: number) =>
  apply(totals, delta, { ...log(node, incarnation), isOwn: false })

/** A snapshot as another node receives it. */
const sent = (totals: LogTotals.LogTotals) =>
  Schema.decodeSync(Schema.Array(element))(Schema.encodeSync(Schema.Array(element))(snapshot(totals)))

describe("LogTotals", () => {
  it("keeps a total for each incarnation of a node, and sums them up", () => {
    const totals = add(add(add(add(initial, 5, 0), 2, 0), 1, 0, 2), 10, 1)
    assert.deepStrictEqual(
      [log(0), log(0, 2), log(2)].map((origin) => LogTotals.totalOf(totals, origin)),
      [7n, 1n, 0n]
    )
    assert.strictEqual(LogTotals.sum(totals), 18n)
  })

  it("prefers a newer total to a greater one", () => {
    const old = add(initial, 9, 0)
    const now = add(old, -5, 0)
    assert.strictEqual(LogTotals.sum(merge(now, sent(old))), 4n)
    assert.strictEqual(LogTotals.sum(merge(old, sent(now))), 4n)
  })

  it.effect.prop(
    "gives the exact sum after repeated merges, even beyond the safe integers",
    [Schema.Array(Addition), Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 }))],
    ([additions, behind]) =>
      Effect.sync(() => {
        const large = 2 ** 49
        const after = (some: typeof additions) =>
          some.reduce(
            (totals, { delta, incarnation, node }) => add(totals, delta * large + 1, node, incarnation),
            initial
          )
        const [ahead, late] = [after(additions), after(additions.slice(0, Math.max(0, additions.length - behind)))]
        const sum = additions.reduce((sum, { delta }) => sum + BigInt(delta * large + 1), 0n)
        assert.strictEqual(LogTotals.sum(merge(merge(late, sent(ahead)), sent(ahead))), sum)
        assert.strictEqual(LogTotals.sum(merge(ahead, sent(late))), sum)
      })
  )
})
