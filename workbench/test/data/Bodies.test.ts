import { assert, describe, it } from "@effect/vitest"
import { decode } from "../../data/Bodies.ts"
import { parse } from "../../data/ExactNumber.ts"
import { bodyText } from "../../explain/Values.ts"

const decoded = (json: string) => decode(parse(json) as object)

const odd = ["null", "true", "1.5", "3.0", "1e+30", "12345678901234567890", "[]", "[3.0]", "{}", '{"toString":1}']

describe("a decoded body", () => {
  it.each(odd)("has the node's own JSON for the reserved keys that are %s", (json) => {
    const { id, inReplyTo, type } = decoded(`{"type":${json},"msg_id":${json},"in_reply_to":${json}}`)
    assert.deepStrictEqual([type, id, inReplyTo], [json, json, json])
    assert.strictEqual(bodyText(decoded(`{"type":${json},"value":7}`), 80, { values: [] }), `type=${json} 7`)
  })

  it.each([...odd, '"11"'])("has no code if the code of an error is %s", (json) => {
    const { error } = decoded(`{"type":"error","code":${json},"text":{"a":1}}`)
    assert.deepStrictEqual(error, { text: '{"a":1}', problem: `code is ${json}, expected an integer` })
  })

  it("has a name even without a type", () => {
    const { error, name, type } = decoded('{"code":11}')
    assert.deepStrictEqual([type, name, error], ["", "message without a type", undefined])
  })

  it("has values only at the paths that the node printed", () => {
    const body = decoded('{"msgs":{"k":[[1,"a"],[2.0,"b"]]}}')
    assert.deepStrictEqual([body.integerAt("msgs", "k", 0, 0), body.at("msgs", "k", -1, 1)], [1, "b"])
    for (const path of [
      ["msgs", "k", 1, 0],
      ["msgs", "k", "length"],
      ["msgs", "k", 0, 1, "length"]
    ]) {
      assert.isUndefined(body.integerAt(...path))
    }
    assert.isUndefined(body.at("msgs", "constructor"))
  })
})
