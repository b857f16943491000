import { assert, describe, it } from "@effect/vitest"
import * as PageBodies from "../../../pages/data/PageBodies.ts"

const long = (length: number) => "a".repeat(length)

const messages = [
  { body: { type: "short" } },
  { body: { before: long(3000), type: "read_ok", in_reply_to: 12, after: long(3000) } },
  { body: { type: "read", values: long(1000), msg_id: 7 } }
]
const whole = messages.map(({ body }) => JSON.stringify(body))
const total = whole.join("").length

describe("the bodies of a page", () => {
  it("stay whole if they just fit", () => {
    assert.deepStrictEqual(PageBodies.make(messages, total), { bodies: whole, shortened: 0 })
  })

  it("lose the end of only the longest body if they do not fit, which keeps its reserved fields", () => {
    const { bodies, shortened } = PageBodies.make(messages, total - 4000)
    const kept = `${whole[1]!.slice(0, -4000)} ... "type":"read_ok" "in_reply_to":12`
    assert.deepStrictEqual([bodies, shortened], [whole.with(1, kept), 1])
    // Other characters than those of Latin-1 would double the page's memory.
    assert.match(bodies.join(""), /^[ -\xff]*$/)
  })

  it("are left out once the page is full", () => {
    const { bodies, shortened } = PageBodies.make(messages, 300)
    assert.deepStrictEqual([bodies[0], bodies[2], shortened], [whole[0], "", 2])
  })
})
