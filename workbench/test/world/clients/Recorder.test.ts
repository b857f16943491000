import { assert, describe, it } from "@effect/vitest"
import { GrowingList, prefixOf } from "../../../data/GrowingList.ts"
import * as Recorder from "../../../world/clients/Recorder.ts"

describe("Recorder", () => {
  it("shares its time origin with the journal, even if the clock advances between readings", () => {
    let now = 0
    const timeline = { nowNanos: () => (now += 100), after: () => {} }
    const recorder = Recorder.make(timeline)
    const invocation = recorder.record({ type: "invoke", process: 0, f: "read", value: null })
    const sentNanos = timeline.nowNanos()
    assert.strictEqual(sentNanos - recorder.originNanos - invocation.time, 100)
  })

  it("does not copy a list that the network already stores", () => {
    const recorder = Recorder.make({ nowNanos: () => 0, after: () => {} })
    const prefix = new GrowingList().take([1, 2])!
    const read = recorder.record({ type: "ok", process: 0, f: "read", value: prefix.toArray() })
    assert.deepStrictEqual(read, { index: 0, time: 0, type: "ok", process: 0, f: "read", value: [1, 2] })
    assert.strictEqual(prefixOf(read), prefix)
  })
})
