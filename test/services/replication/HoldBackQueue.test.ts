import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as HoldBackQueue from "../../../src/services/replication/HoldBackQueue.ts"

const [n0, n1] = [NodeId.make("n0"), NodeId.make("n1")]
const effect = { after: [[n0, 5, 1]] as const }
const waiting = HoldBackQueue.offer(HoldBackQueue.empty, effect, { node: n1, incarnation: 1 })

const releasedAfterRetiring = (incarnation: number) => {
  const retired = HoldBackQueue.retire(waiting, { node: n0, incarnation })
  const restored = HoldBackQueue.snapshot(retired).reduce(HoldBackQueue.merge, HoldBackQueue.empty)
  return [retired, restored].map((queue) => HoldBackQueue.release(queue)[1].length)
}

describe("an item whose cause is missing", () => {
  it("is released once the log of that cause is retired", () => {
    assert.deepStrictEqual(releasedAfterRetiring(5), [1, 1])
  })

  it("waits if only a log with a greater incarnation is retired, because a clock may have been set back", () => {
    assert.deepStrictEqual(releasedAfterRetiring(6), [0, 0])
  })
})

describe("a queue that holds an item back", () => {
  const ofCause = { node: n0, incarnation: 5 }
  const other = { node: n0, incarnation: 4 }
  const logs = [ofCause, other, { node: n1, incarnation: 1 }]
  const awaited = (queue: HoldBackQueue.HoldBackQueue<{ after: ReadonlyArray<HoldBackQueue.Position> }>) =>
    logs.filter((log) => HoldBackQueue.awaits(queue, log))

  it("awaits only the log of the missing cause, until that log is retired", () => {
    assert.deepStrictEqual(awaited(waiting), [ofCause])
    assert.deepStrictEqual(awaited(HoldBackQueue.retire(waiting, ofCause)), [])
  })

  it("does not await the log of a cause that has arrived, even if that cause is held back too", () => {
    assert.deepStrictEqual(awaited(HoldBackQueue.offer(waiting, { after: [[n0, 4, 1]] }, ofCause)), [other])
  })
})
