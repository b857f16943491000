import { assert, describe, it } from "@effect/vitest"
import { GrowingList, ListText, prefixOf, withPrefix } from "../../data/GrowingList.ts"

describe("GrowingList", () => {
  it("returns each earlier list unchanged, however many elements were added later", () => {
    const list = new GrowingList()
    const taken = [[], [3], [3, "x", 1], [3], [3, "x", 1, 2]].map(
      (elements) => [elements, list.take(elements)!] as const
    )
    for (const [elements, prefix] of taken) {
      assert.deepStrictEqual(prefix.toArray(), elements)
      assert.strictEqual(`[${prefix}]`, JSON.stringify(elements))
      assert.strictEqual(prefix.textLength, `${prefix}`.length)
    }
  })

  it("refuses a list with another prefix, or with elements that are mutable or that JSON may change", () => {
    const list = new GrowingList()
    list.take([1, 2])
    for (const other of [
      [2],
      [1, 3],
      [1, 2, 0.5],
      [1, 2, 2 ** 53],
      [1, 2, -0],
      [1, 2, "ä"],
      [1, 2, null],
      [1, 2, {}]
    ]) {
      assert.isUndefined(list.take(other), JSON.stringify(other))
    }
    assert.deepStrictEqual(list.take([1, 2, 3])?.toArray(), [1, 2, 3])
  })

  it("exposes the full list as the entry's value", () => {
    const prefix = new GrowingList().take([1, 2])!
    const entry = withPrefix({ f: "read", value: [1, 2], type: "ok" }, prefix)
    assert.deepStrictEqual({ ...entry }, { f: "read", value: [1, 2], type: "ok" })
    assert.strictEqual(JSON.stringify(entry), '{"f":"read","value":[1,2],"type":"ok"}')
    assert.strictEqual(prefixOf(entry), prefix)
    assert.strictEqual(prefixOf(entry.value), prefix)
  })
})

const list = Array.from({ length: 70 }, (_, index) => index)

describe("ListText", () => {
  it.each([
    { type: "read_ok", messages: list, in_reply_to: 3 },
    { messages: list, type: "read_ok" },
    { 'in_"reply': { messages: [] }, left: undefined, messages: list },
    { messages: list }
  ])("is the JSON of an object, regardless of the position of its list", (object) => {
    const whole = JSON.stringify(object)
    const text = new ListText(object, "messages", new GrowingList().take(list)!)
    assert.strictEqual(`${text}`, whole)
    assert.strictEqual(text.length, whole.length)
    assert.strictEqual(`${text}`, whole)
    assert.deepStrictEqual(text.parse(), JSON.parse(whole))
    for (const length of [1, 20, 100, 1000]) {
      assert.isTrue(whole.startsWith(text.start(length)))
      assert.isAtLeast(text.start(length).length, Math.min(length, whole.length))
      assert.strictEqual(text.end(length), whole.slice(-length))
    }
  })
})
