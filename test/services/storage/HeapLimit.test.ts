import { assert, describe, it } from "@effect/vitest"
import * as HeapLimit from "../../../src/services/storage/HeapLimit.ts"
import { capacityOf } from "../../../src/services/storage/LogCapacity.ts"

/** The capacity in MiB of a process whose V8 reports a limit of that many MiB, on a machine with `memory` MiB. */
const capacity = (limit: number, { env = {}, execArgv = [] as Array<string>, memory = 16_384 } = {}) => {
  const getBuiltinModule = () => ({
    getHeapStatistics: () => ({ heap_size_limit: limit * 2 ** 20 }),
    totalmem: () => 2 ** 36
  })
  const runtime = { constrainedMemory: () => memory * 2 ** 20, env, execArgv, getBuiltinModule }
  return capacityOf(HeapLimit.of(runtime as never)) / 2 ** 20
}

describe("the default capacity of a log", () => {
  it("follows a heap of 256 MiB, for which V8 reports 352, whatever NODE_OPTIONS says by then", () => {
    for (const NODE_OPTIONS of [undefined, ...[64, 256, 8192].map((size) => `--max-old-space-size=${size}`)]) {
      assert.strictEqual(capacity(352, { env: { NODE_OPTIONS } }), 168)
    }
    assert.strictEqual(capacity(352 - 128), 72)
  })

  it.each([
    [259, 512],
    [524, 1024],
    [1120, 2048],
    [2096, 4096],
    [4288, 16_384]
  ])("is between a half and three quarters of a default heap of %s MiB", (limit, memory) => {
    for (const settings of [{ memory }, { execArgv: [`--max-heap-size=${limit}`] }]) {
      assert.isAbove(capacity(limit, settings), limit / 2)
      assert.isBelow(capacity(limit, settings), limit * 0.75)
    }
  })
})
