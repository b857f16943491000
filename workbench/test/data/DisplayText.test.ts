import { assert, describe, it } from "@effect/vitest"
import { printable, truncate } from "../../data/DisplayText.ts"

describe("truncate", () => {
  it("keeps a text that fits, and shortens a longer one", () => {
    assert.strictEqual(truncate("", 3), "")
    assert.strictEqual(truncate("abc", 3), "abc")
    assert.strictEqual(truncate("abcd", 3), "ab…")
  })
})

describe("printable", () => {
  it("escapes control characters, and leaves newlines, tabs and letters of all languages as they are", () => {
    assert.strictEqual(
      printable("\u001B[2J\u009B31m\u0007\u0000\u007F\r\u202E"),
      String.raw`\u001b[2J\u009b31m\u0007\u0000\u007f\u000d\u202e`
    )
    assert.strictEqual(printable("héé 👩‍👩‍👧 שלום\n\tok"), "héé 👩‍👩‍👧 שלום\n\tok")
  })

  it("does not change the value of a JSON text", () => {
    const value = { text: "\u001B]0;title\u0007 \u009B2J \u007F" }
    assert.deepStrictEqual(JSON.parse(printable(JSON.stringify(value))), value)
  })
})
