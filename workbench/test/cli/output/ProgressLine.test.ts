import { assert, describe, it } from "@effect/vitest"
import { ofTest } from "../../../cli/output/ProgressLine.ts"

describe("the progress of a test", () => {
  it("does not count the fixed latencies of a run that is being shrunk as faults", () => {
    const smallest = { nodes: 5, operations: 1, faults: 2113, tried: 29 }
    assert.strictEqual(
      ofTest.describe({ ...ofTest.initial, smallest }),
      "shrinking: still fails with 5 nodes and 1 operation (29 tried)"
    )
  })
})
