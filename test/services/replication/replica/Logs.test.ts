import { assert, describe, it } from "@effect/vitest"
import * as Logs from "../../../../src/services/replication/replica/Logs.ts"
import { makeLimits } from "../../../../src/services/shared/NodeLimits.ts"

describe("a replica's log", () => {
  it("limits only the items after a gap, and takes all items of a message that continues it", () => {
    const limits = makeLimits({ earlyItems: 2 })
    const logs = Logs.make()
    const position = Logs.positionOf(logs, [0, 1])
    assert.deepStrictEqual(Logs.add(logs, position, 1, ["b", "c"], limits), [0, []])
    assert.deepStrictEqual(Logs.add(logs, position, 0, ["a"], limits), [0, ["a", "b"]])
    assert.deepStrictEqual(Logs.add(logs, position, 1, ["b", "c", "d", "e"], limits), [2, ["c", "d", "e"]])
  })
})
