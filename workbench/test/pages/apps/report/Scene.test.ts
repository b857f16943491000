import { assert, describe, it } from "@effect/vitest"
import { labelsInRow, line, make } from "../../../../pages/apps/report/Scene.ts"

const cut = (text: string, width: number) => text.slice(0, Math.max(0, width))
const place = (...spans: Parameters<typeof labelsInRow>[0]) => labelsInRow(spans, cut, (text) => text.length)

describe("the labels of faults", () => {
  it("are placed at the start of their faults, without overlapping", () => {
    const [first, second, third] = place(
      { text: "partition", begin: 0, end: 100 },
      { text: "loss", begin: 0, end: 100 },
      { text: "partition", begin: 200, end: 300 }
    )
    assert.strictEqual(first!.x, 0)
    assert.isAbove(second!.x, "partition".length)
    assert.strictEqual(third!.x, 200)
  })

  it("are clipped with their faults, or omitted if other labels take all the space", () => {
    const texts = place({ text: "partition", begin: 0, end: 6 }, { text: "loss", begin: 0, end: 6 })
    assert.deepStrictEqual(texts, [{ text: "partit", x: 0 }])
  })
})

describe("the messages of one instant", () => {
  it("are upright, side by side, and within the picture, however narrow it is", () => {
    const count = 6
    const all = (value: number) => Array.from({ length: count }, () => value)
    const messages = { id: all(0), src: all(1), dest: all(0), sent: all(500), took: [0, 0, -1, 0, 0, 0], body: [] }
    const operations = { began: [] }
    const data = { messages, operations, parties: ["n0", "c1"], nodeCount: 1 }
    const scene = make(data as unknown as Parameters<typeof make>[0])
    const lines = all(0).map((_, index) => line({ width: 320, from: 0, to: 1000 }, scene, index))
    for (const [index, { x1, x2 }] of lines.entries()) {
      assert.strictEqual(x1, x2)
      assert.isAbove(x1, lines[index - 1]?.x1 ?? 0)
      assert.isBelow(x1, 320)
    }
  })
})
