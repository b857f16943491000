import { assert, describe, it } from "@effect/vitest"
import type { Message } from "../../../../src/protocol/Message.ts"
import * as SplitAdvice from "../../../world/hosts/SplitAdvice.ts"
import * as Splits from "../../../world/hosts/Splits.ts"

const messageOf = (state: string, id = 1) => ({ id, src: "n1", dest: "n0", body: { type: "state", state } }) as Message

/** A message whose JSON has this many bytes. */
const ofBytes = (bytes: number) => messageOf("x".repeat(bytes - JSON.stringify(messageOf("")).length))

const bytesOf = (parts: ReadonlyArray<string>) => parts.map((part) => Buffer.byteLength(part))

describe("a message between nodes", () => {
  it("comes apart after 8,192 bytes, unless it is no longer than that", () => {
    const { partsOf } = Splits.make(() => 0, [])
    assert.deepStrictEqual(bytesOf(partsOf(ofBytes(8192))), [8193])
    assert.deepStrictEqual(bytesOf(partsOf(ofBytes(8193))), [8192, 2, 0])
  })

  it.each(["", "x", "xx", "xxx"])("comes apart between two characters, after the prefix '%s'", (prefix) => {
    const message = messageOf(prefix + "😀".repeat(3000))
    const parts = Splits.make(() => 0, []).partsOf(message)
    assert.closeTo(bytesOf(parts)[0], 8190.5, 1.5)
    assert.strictEqual(parts.map((part) => Buffer.from(part)).join(""), `${JSON.stringify(message)}\n`)
  })

  it("is split only eight times, and not within 20 ms of the previous split", () => {
    const ids: Array<number> = []
    let millis = 0
    const { partsOf } = Splits.make(() => millis * 1e6, ids)
    for (; millis < 1000; millis += 15) {
      partsOf(messageOf("x".repeat(9000), millis))
    }
    assert.deepStrictEqual(ids, [0, 30, 60, 90, 120, 150, 180, 210])
  })
})

/** Whether a node gets the advice if it logs a line and fails, at these seconds after a split. */
const isGiven = (line: string, loggedAt = 0, failedAt = loggedAt) => {
  let seconds = -10
  const splits = Splits.make(() => seconds * 1e9, [])
  const advice = SplitAdvice.make(splits)
  const events: Array<readonly [number, () => unknown]> = [
    [0, () => splits.partsOf(ofBytes(9000))],
    [loggedAt, () => advice.noteLogged(line)]
  ]
  for (const [at, event] of events.toSorted(([left], [right]) => left - right)) {
    seconds = at
    event()
  }
  seconds = failedAt
  return advice.explain("exited") !== "exited"
}

describe("the advice on chunks", () => {
  it("follows this engine's complaint about every unfinished part of a message", () => {
    const text = JSON.stringify({ body: { list: [1, -2.5e-7, true, null], text: 'a"\u0001', nested: { key: [] } } })
    for (let length = 0; length < text.length; length++) {
      const { message } = assert.throws(() => JSON.parse(text.slice(0, length))) as unknown as Error
      assert.isTrue(isGiven(message), message)
    }
  })

  it.each([
    "SyntaxError: JSON.parse: unexpected end of data at line 1 column 1 of the JSON data",
    "SyntaxError: JSON.parse: end of data when ',' or ']' was expected at line 1 column 8193 of the JSON data",
    "SyntaxError: JSON Parse error: Unexpected EOF",
    "SyntaxError: JSON Parse error: Unterminated string",
    "json.decoder.JSONDecodeError: Expecting value: line 1 column 1 (char 0)",
    "json.decoder.JSONDecodeError: Expecting ',' delimiter: line 1 column 8193 (char 8192)",
    "json.decoder.JSONDecodeError: Unterminated string starting at: line 1 column 60 (char 59)",
    "unmarshal message: unexpected end of JSON input",
    "unexpected token at '' (JSON::ParserError)",
    'Error("EOF while parsing a list", line: 1, column: 8192)',
    "JsonEOFException: Unexpected end-of-input in VALUE_STRING"
  ])("follows the complaint %s", (line) => assert.isTrue(isGiven(line)))

  it.each([
    "SyntaxError: Unexpected non-whitespace character after JSON at position 80 (line 2 column 1)",
    `SyntaxError: "undefined" is not valid JSON`,
    "json.decoder.JSONDecodeError: Extra data: line 2 column 1 (char 80)",
    "panic: runtime error: index out of range [2] with length 2"
  ])("does not follow %s", (line) => assert.isFalse(isGiven(line)))

  it("needs both the complaint and the failure within two seconds after the split", () => {
    const line = "SyntaxError: Unexpected end of JSON input"
    const given = [isGiven(line, 1.9), isGiven(line, 2.1), isGiven(line, -0.1, 0), isGiven(line, 0, 2.1)]
    assert.deepStrictEqual(given, [true, false, false, false])
  })
})
