import { assert, describe, it } from "@effect/vitest"
import { Array, Chunk, Result } from "effect"
import { maxContentLength } from "../../../src/protocol/Limits.ts"
import * as Lists from "../../../src/challenges/append/Lists.ts"
import * as OrderedLists from "../../../src/challenges/append/OrderedLists.ts"
import * as LamportFold from "../../../src/challenges/shared/LamportFold.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as MessageBudget from "../../../src/services/shared/MessageBudget.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

describe("lists", () => {
  it("are split into entries that fit into messages, and are joined again", () => {
    const long = Array.makeBy(5, (index) => String(index).repeat(1 << 20))
    const entries = Lists.toEntries(
      Lists.fromEntries([
        ["long", long],
        ["short", [1, 2]]
      ]),
      MessageBudget.of(defaultLimits)
    )
    assert.isAbove(entries.length, 3)
    assert.deepInclude(entries, ["short", [1, 2]])
    assert.isTrue(Chunk.toReadonlyArray(Lists.get(Lists.fromEntries(entries), "long")).join() === long.join())
  })

  it("refuse a reply of a billion elements without copying them", () => {
    const list = Chunk.append(Chunk.range(1, 100_000), 0)
    const reads = Array.replicate(["r", 0, null] as const, 10_000)
    assert.isTrue(
      Result.isFailure(
        Lists.complete(
          reads,
          reads.map((_, index) => Chunk.append(list, index))
        )
      )
    )
  })

  it("refuse a reply with too many elements before they copy a list, however short the elements are", () => {
    const pair = [["append", 1, 0] as const, ["r", 1, null] as const]
    // The reads of n pairs return n (n + 1) / 2 elements.
    const isAnswered = [1_999, 2_000].map((n) =>
      Result.isSuccess(Lists.execute(Lists.empty, Array.replicate(pair, n).flat())[0])
    )
    assert.deepStrictEqual(isAnswered, [true, false])
  })

  it("fill a reply up to its limit, and no further", () => {
    const longest = "x".repeat(maxContentLength - `[["r",0,[""]]]`.length)
    const fits = [longest, `${longest}x`].map((element) =>
      Result.isSuccess(Lists.execute(Lists.fromEntries([[0, [element]]]), [["r", 0, null]])[0])
    )
    assert.deepStrictEqual(fits, [true, false])
  })
})

describe("ordered lists", () => {
  it("merge a released snapshot, with keys in any order of fields and with appends that were held back", () => {
    const { initial, merge } = LamportFold.fold(OrderedLists.contents([NodeId.make("n0")]))
    const key = { a: 1, b: 2 }
    const state = merge(initial, [{ seen: [`{"b":2,"a":1}`, 0, "seen"] }, { waiting: [3, [[key, "held"]]] }])
    const lists = [3, 4].map(
      (horizon) => Result.getOrThrow(OrderedLists.read(state.topics, [["r", key, null]], horizon))[0]![2]
    )
    assert.deepStrictEqual(lists, [["seen"], ["seen", "held"]])
  })
})
