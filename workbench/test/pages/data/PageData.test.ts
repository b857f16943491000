import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { confusableTexts } from "../../../../test/support/protocol/confusableTexts.ts"
import * as PageData from "../../../pages/data/PageData.ts"
import * as RunData from "../../../pages/data/RunData.ts"

describe("the text of a page", () => {
  it("reads back the data of a page, including bodies with line breaks", () => {
    const [src, dest] = [NodeId.make("c0"), NodeId.make("n0")]
    const summary = { title: "t", settings: [], verdict: "valid", isValid: true, again: "" }
    const data = RunData.make(
      { ...summary, figures: [], files: [], anomalies: [], warnings: [] },
      {
        history: [],
        journal: ["one\ntwo", "three"].map((echo, id) => ({
          timeNanos: id,
          event: "send",
          message: { id, src, dest, body: { type: "echo", echo } },
          size: 30
        })),
        originNanos: 0,
        nodeCount: 1,
        concurrency: 1
      }
    )
    assert.strictEqual(data.messages.body.length, 2)
    assert.deepStrictEqual(PageData.readPage(PageData.writePage(data)), data)
  })

  it("reads field names with escapes as they were written", () => {
    const texts = confusableTexts("page", "1").map((text) => `{"anomalies":[${text}],"messages":{"body":[]}}`)
    assert.deepStrictEqual(
      texts.map((text) => PageData.writePage(PageData.readPage(text))),
      texts
    )
  })

  it("reads back a page without messages", () => {
    const messages = { id: [], src: [], dest: [], sent: [], took: [], body: [] }
    const data = { messages } as unknown as PageData.PageData
    assert.deepStrictEqual(PageData.readPage(PageData.writePage(data)), data)
  })
})

describe("a search for messages", () => {
  const data = {
    parties: ["n0", "seq-kv", "c4", "c40"],
    messages: {
      src: [2, 0, 3, 1],
      dest: [0, 1, 0, 1],
      body: [
        '{"txn":[["w",9,1]],"msg_id":7}',
        '{"type":"read","key":"a, b"}',
        '{"value":7}',
        '{"type":"cas","msg_id":4,"key":"n0","to":{"total":3,"9":[1]}}'
      ]
    }
  } as unknown as PageData.PageData

  it.each([
    ["seq-kv", [1, 3]],
    ["c4", [0]],
    ["n0", [0, 1, 2, 3]],
    ['["w", 9, 1]', [0]],
    ['["w",9,1]', [0]],
    ['"type": "read"', [1]],
    ["a, b", [1]],
    ["total: 3", [3]],
    ["total: 4", []],
    ['key="n0"', [3]],
    ['cas key="n0" to={total: 3, 9: [1]}', [3]],
    ['read "a, b"', [1]],
    ["=7", [2]],
    ['=["w", 9, 1]', [0]],
    [" ", undefined]
  ])("finds the matches of %s", (search, expected) =>
    assert.deepStrictEqual(PageData.matching(data, search), expected && new Set(expected))
  )
})
