import { assert, describe, it } from "@effect/vitest"
import * as LogReplica from "../../../src/challenges/5-log/LogReplica.ts"

const send = ["k", "a record", "id"] as const
const segment = { name: "next", records: [send] }
const batch = { sends: [send], commits: [], mustSeeEnd: false }
const writer = { connection: 0, isOwner: true, maxLeap: 4, name: "next" }
const first = { position: "Unknown", lostRaces: 0 } as const
const without = LogReplica.empty(0)
const withSend = LogReplica.withSegment(without, segment)
const { Create, Done, Replay } = LogReplica.Action

describe("the next action for a batch", () => {
  it("creates a segment until the replica has the batch", () => {
    assert.deepStrictEqual(LogReplica.next(without, batch, first, writer), Create({ segments: [segment] }))
    assert.deepStrictEqual(LogReplica.next(withSend, batch, first, writer), Done())
  })

  it("replays the whole log after a reconnection, even if the old replica has the batch", () => {
    assert.deepStrictEqual(
      LogReplica.next(withSend, batch, { ...first, position: "AtEnd" }, { ...writer, connection: 1 }),
      Replay({ from: LogReplica.empty(1), lacks: "all" })
    )
  })

  it("reads on after a lost race, and for a batch that must see the end", () => {
    const behind = LogReplica.next(without, batch, { position: "Behind", lostRaces: 1 }, writer)
    assert.deepStrictEqual(behind, Replay({ from: without, lacks: "a few" }))
    const catchUp = { ...batch, mustSeeEnd: true }
    assert.deepStrictEqual(
      LogReplica.next(withSend, catchUp, first, writer),
      Replay({ from: withSend, lacks: "nothing" })
    )
    assert.deepStrictEqual(LogReplica.next(withSend, catchUp, { ...first, position: "AtEnd" }, writer), Done())
  })

  it.each([
    { isOwner: true, lengths: [1, 2, 4, 5] },
    { isOwner: false, lengths: [1, 1, 2, 4] }
  ])("leaps further after each lost race, if isOwner is $isOwner", ({ isOwner, lengths }) => {
    const created = [0, 1, 2, 3].map((lostRaces) => {
      const action = LogReplica.next(without, batch, { position: "AtEnd", lostRaces }, { ...writer, isOwner })
      return action._tag === "Create" ? action.segments.length : 0
    })
    assert.deepStrictEqual(created, lengths)
  })
})

describe("a block", () => {
  it("is not merged again after a write that began before the merge", () => {
    const before = [segment, segment, segment].reduce(LogReplica.withSegment, without)
    assert.deepStrictEqual(
      LogReplica.completeBlocks(before, 2).map(([number]) => number),
      [0]
    )
    const after = LogReplica.advance(
      LogReplica.withoutCompleteBlocks(before, 2),
      LogReplica.withSegment(before, segment)
    )
    assert.deepStrictEqual(
      LogReplica.completeBlocks(after, 2).map(([number]) => number),
      [1]
    )
  })
})
