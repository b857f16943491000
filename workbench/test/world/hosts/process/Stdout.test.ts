import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import { decodeLine, makeDecoder, Unfinished } from "../../../../world/hosts/process/Stdout.ts"

const decode = (line: string) => decodeLine(NodeId.make("n0"), line)

/** The complaints about the output at the start, and a second after each piece. */
const complaintsOf = (...pieces: ReadonlyArray<string>) => {
  let nanos = 0
  const unfinished = new Unfinished(() => nanos)
  return [
    unfinished.complaint(),
    ...pieces.map((piece) => {
      assert.strictEqual(Result.getOrThrow(unfinished.note(piece)), piece)
      nanos += 1e9
      return unfinished.complaint()
    })
  ].map((complaint) => complaint?.replace(/^has printed (\d+) characters .*: /, "$1 "))
}

/** Whether the problem of the last line is blamed on a missing init. */
const isBlamed = (...lines: ReadonlyArray<string>) =>
  Result.match(lines.map(makeDecoder(NodeId.make("n0"))).at(-1)!, {
    onSuccess: () => assert.fail("the line was accepted"),
    onFailure: (problem) => problem.includes("It had not answered init yet")
  })

describe("ProcessOutput", () => {
  it("accepts a message with any body", () => {
    const bodies = [
      `{"type":"echo_ok","in_reply_to":1}`,
      `{"type":"gossip","msg_id":null,"in_reply_to":null}`,
      `{"msg_id":"a1b2"}`,
      `{}`
    ]
    for (const body of bodies) {
      const line = `{"src":"n0","dest":"c1","body":${body}}`
      assert.strictEqual(JSON.stringify(Result.getOrThrow(decode(line))), line)
    }
  })

  it("blames a missing name on init only for a request that is sent before the reply to init", () => {
    for (const src of ["", '"src":null,', '"src":"",', '"src":"undefined",']) {
      const request = `{${src}"dest":"seq-kv","body":{"type":"read","msg_id":1}}`
      assert.isTrue(isBlamed(request))
      assert.isFalse(isBlamed('{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}', request))
      assert.isFalse(isBlamed(`{${src}"dest":"c0","body":{"type":"init_ok","in_reply_to":1}}`))
    }
    assert.isFalse(isBlamed('{"src":"n0","body":{"type":"read"}}'))
    assert.isFalse(isBlamed('{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1}}'))
    assert.isFalse(isBlamed("starting"))
  })

  it("keeps numbers as they were written", () => {
    const line = `{"src":"n0","dest":"c1","body":{"type":"generate_ok","id":7155483058429902849,"ratio":3.0}}`
    assert.strictEqual(JSON.stringify(Result.getOrThrow(decode(line))), line)
  })

  it("refuses any other line, and shows the expected and actual value", () => {
    const problems = {
      "": /^printed an empty line on stdout, where each line has to be a message$/,
      '\0{"src":"n0","dest":"c1","body":{}}': /^printed a NUL character on stdout, /,
      '{\0"\0s\0r\0c\0"\0:\0': /^printed text in UTF-16 on stdout, /,
      "{": /^printed only the beginning of a message in a line on stdout, .*: {$/,
      '{ "src": "n0",': /^printed only the beginning of a message in a line on stdout, /,
      '{"Src":"n0","Dest":"c1","Body":{}}': /not a message: expected src, dest, body, got Src, Dest, Body: {"Src"/,
      "starting up": /^printed a line on stdout that is not JSON .*: starting up$/,
      '{"src":"n0","dest":"c1"': /not JSON/,
      "42": /^printed JSON on stdout that is not a message: Expected object: 42$/,
      '{"dest":"c1","body":{}}': /not a message: src is missing: {"dest":"c1","body":{}}$/,
      '{"type":"init_ok","in_reply_to":1}': /not a message: src, dest and body are missing: {"type"/,
      '{"src":"n0","dest":7,"body":{}}': /not a message: dest: Expected string: /,
      '{"src":"n0","dest":"c1","body":[]}': /not a message: body: Expected object: /,
      '{"id":null,"src":"n0","dest":"c1","body":{}}': /not a message: id: Expected an integer: /,
      '{"src":"n0","dest":"c1","body":{},"time":1}': /not a message: time: Expected no excess property: /,
      '{"src":"n1","dest":"c1","body":{}}': /^sent a message in another's name: expected "src":"n0", got "src":"n1": /
    }
    for (const [line, pattern] of Object.entries(problems)) {
      assert.match(Result.getOrThrow(Result.flip(decode(line))), pattern)
    }
  })

  it("reports output that is not yet a complete line", () => {
    const nothing =
      "has printed nothing on stdout: it starts too slowly, its code that replies is not reached, or its output is buffered and has to be flushed after each message"
    assert.strictEqual(new Unfinished(() => 0, true).complaint(), "has printed nothing on stdout since its restart")
    assert.deepStrictEqual(complaintsOf("", '{"a"', ":1}", "\n", "{}\n{", "}\n{}\n"), [
      nothing,
      nothing,
      '4 {"a"',
      '7 {"a":1}',
      undefined,
      "1 {",
      undefined
    ])
    const [, first, second] = complaintsOf("x".repeat(150), "y".repeat(5_000_000))
    assert.strictEqual(first, `150 ${"x".repeat(150)}`)
    assert.strictEqual(second, `5000150 ${"x".repeat(150)}${"y".repeat(50)}…`)
  })

  it("reports a line only once the node has run for half a second without ending it", () => {
    let millis = 7000
    const unfinished = new Unfinished(() => millis * 1e6)
    unfinished.note("{")
    millis += 300
    unfinished.pause()
    millis += 5000
    unfinished.resume()
    unfinished.note("}")
    millis += 199
    assert.isUndefined(unfinished.complaint())
    millis += 1
    assert.include(unfinished.complaint(), "2 characters")
  })

  it("refuses a line of more than 64 Mi characters before it ends", () => {
    const unfinished = new Unfinished(() => 0)
    const piece = "x".repeat(2 ** 20)
    const noted = Array.from({ length: 65 }, () => unfinished.note(piece))
    assert.isTrue(noted.slice(0, 64).every(Result.isSuccess))
    assert.match(Result.getOrThrow(Result.flip(noted[64]!)), /^printed more than 67108864 .* without a newline: x+…$/)
  })

  it("accepts an id of any size, and JSON of a thousand levels", () => {
    const nested = `${"[".repeat(998)}"[[["${"]".repeat(998)}`
    const message = `"src":"n0","dest":"c1","body":{"echo":${nested}}}`
    const decoded = Result.getOrThrow(decode(`{"id":9007199254740993,${message}`))
    assert.strictEqual(JSON.stringify(decoded), `{${message}`)
  })

  it("does not count brackets in strings", () => {
    const text = JSON.stringify(`\\"${"[{".repeat(2000)}`)
    const line = `{"src":"n0","dest":"c1","body":{"echo":${text}}}`
    assert.strictEqual(JSON.stringify(Result.getOrThrow(decode(line))), line)
  })

  it("refuses more deeply nested JSON, at any depth", () => {
    for (const depth of [999, 1e5, 1e6]) {
      const nested = `${"[".repeat(depth)}${"]".repeat(depth)}`
      const line = `{"src":"n0","dest":"c1","body":{"echo":${nested}}}`
      assert.match(
        Result.getOrThrow(Result.flip(decode(line))),
        /^printed a line on stdout that is nested more than 1000 levels deep: {"src":"n0"/
      )
    }
  })

  it("reports several messages on one line", () => {
    const message = '{"src":"n0","dest":"c1","body":{"type":"hello"}}'
    for (const line of [message + message, `${message} ${message}`]) {
      assert.match(Result.getOrThrow(Result.flip(decode(line))), /^printed several messages in one line on stdout, /)
      assert.match(Result.getOrThrow(Result.flip(decode(line))), /two threads write at once\?.* lock.* single write/)
    }
    assert.match(Result.getOrThrow(Result.flip(decode(`{"a"}{${message}`))), /is not JSON/)
  })

  it("shortens a long line in its error", () => {
    const problem = Result.getOrThrow(Result.flip(decode("x".repeat(1_000_000))))
    assert.match(problem, /x… \(1000000 characters\)$/)
    assert.isBelow(problem.length, 400)
  })
})
