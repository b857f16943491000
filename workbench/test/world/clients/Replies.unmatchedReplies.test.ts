import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { unmatchedReplies } from "../../../world/clients/Replies.ts"
import { parse } from "../../../data/ExactNumber.ts"
import type { JournalEntry } from "../../../record/Journal.ts"

const sent = (src: string, dest: string, body: string): JournalEntry => ({
  timeNanos: 5,
  event: "send",
  message: { id: 0, src: NodeId.make(src), dest: NodeId.make(dest), body: parse(body) as Body },
  size: body.length
})

const requests = [1, 2].map((id) => sent("c1", "n0", `{"type":"echo","msg_id":${id}}`))

const textsOf = (...entries: ReadonlyArray<JournalEntry>) =>
  unmatchedReplies([...requests, ...entries]).map(({ text }) => text)

const reply = (inReplyTo?: string, type = "echo_ok", dest = "c1") =>
  sent("n0", dest, `{"type":"${type}"${inReplyTo === undefined ? "" : `,"in_reply_to":${inReplyTo}`}}`)

describe("UnmatchedReplies", () => {
  it("ignores late and repeated replies to real requests", () => {
    assert.deepStrictEqual(textsOf(reply("2"), reply("1"), reply("1"), reply("2", "error")), [])
  })

  it("ignores messages between nodes and services", () => {
    assert.deepStrictEqual(
      textsOf(sent("n0", "n1", '{"type":"gossip"}'), sent("lin-kv", "n0", '{"type":"read_ok"}')),
      []
    )
  })

  const expected = ', expected "in_reply_to":2, the msg_id of its request'
  it.each([
    [undefined, `n0 sent c1 an echo_ok without in_reply_to${expected}`],
    ["null", `n0 sent c1 an echo_ok with in_reply_to null, which is not an integer${expected}`],
    ['"2"', `n0 sent c1 an echo_ok with in_reply_to "2", a string${expected}`],
    ["2.0", `n0 sent c1 an echo_ok with in_reply_to 2.0, which is not an integer${expected}`],
    ["3", `n0 sent c1 an echo_ok to a request that c1 did not make, "in_reply_to":3${expected}`],
    ["0", `n0 sent c1 an echo_ok to a request that c1 did not make, "in_reply_to":0${expected}`],
    ["-1", `n0 sent c1 an echo_ok to a request that c1 did not make, "in_reply_to":-1${expected}`],
    [
      "9007199254740993",
      `n0 sent c1 an echo_ok to a request that c1 did not make, "in_reply_to":9007199254740993${expected}`
    ]
  ])("reports a reply with in_reply_to %s", (inReplyTo, text) => {
    assert.deepStrictEqual(textsOf(reply(inReplyTo)), [text])
  })

  it("reports replies to clients that sent no request", () => {
    assert.deepStrictEqual(textsOf(reply("1", "read_ok", "c2"), reply(undefined, "gossip", "c2")), [
      'n0 sent c2 a read_ok to a request that c2 did not make, "in_reply_to":1',
      "n0 sent c2 a gossip without in_reply_to"
    ])
  })

  it("reports a reply without a type", () => {
    assert.deepStrictEqual(textsOf(sent("n0", "c2", "{}")), ["n0 sent c2 a message without a type without in_reply_to"])
  })
})
