import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Spans from "../../record/Spans.ts"
import type { Journal } from "../../record/Journal.ts"

type Entry = readonly [event: "send" | "recv", millis: number, id: number]

/** A journal of some messages, each a way and a body, in the order of its entries. */
const journal = (
  messages: ReadonlyArray<readonly [src: string, dest: string, body: { readonly type: string }]>,
  entries: ReadonlyArray<Entry>
): Journal =>
  entries.map(([event, millis, id]) => {
    const [src, dest, body] = messages[id]!
    return {
      event,
      timeNanos: millis * 1e6,
      message: { id, src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body },
      size: 0
    }
  })

const told = (journal: Journal) =>
  Spans.make(journal).map(({ from, kind, message, parent, place, problem, to }) => [
    `${place} ${message.body.type} ${kind}`,
    parent,
    from / 1e6,
    to / 1e6,
    problem
  ])

describe("the spans of a journal", () => {
  it("nest a node's calls under the request that it is handling, until it replies", () => {
    const messages = [
      ["c1", "n0", { type: "add", msg_id: 1 }],
      ["n0", "lin-kv", { type: "read", msg_id: 7 }],
      ["lin-kv", "n0", { type: "error", in_reply_to: 7, code: 20, text: "no such key" }],
      ["n0", "lin-kv", { type: "write", msg_id: 8 }],
      ["lin-kv", "n0", { type: "write_ok", in_reply_to: 8 }],
      ["n0", "c1", { type: "add_ok", in_reply_to: 1 }],
      ["n0", "n1", { type: "news" }]
    ] as const
    const entries: ReadonlyArray<Entry> = [
      ["send", 0, 0],
      ["recv", 5, 0],
      ["send", 5, 1],
      ["recv", 6, 1],
      ["send", 6, 2],
      ["recv", 7, 2],
      ["send", 30, 3],
      ["recv", 31, 3],
      ["send", 31, 4],
      ["recv", 32, 4],
      ["send", 32, 5],
      ["recv", 37, 5],
      ["send", 60, 6]
    ]
    assert.deepStrictEqual(told(journal(messages, entries)), [
      ["c1 add client", undefined, 0, 37, undefined],
      ["n0 add server", 0, 5, 32, undefined],
      ["n0 read client", 1, 5, 7, "error 20: no such key"],
      ["lin-kv read server", 2, 6, 6, "error 20: no such key"],
      ["n0 write client", 1, 30, 32, undefined],
      ["lin-kv write server", 4, 31, 31, undefined],
      ["n0 news producer", undefined, 60, 60, undefined]
    ])
  })

  it("follow the effects of a one-way message, and mark unanswered requests", () => {
    const messages = [
      ["c1", "n0", { type: "broadcast", msg_id: 1 }],
      ["n0", "n1", { type: "news" }],
      ["n1", "n2", { type: "news" }]
    ] as const
    const entries: ReadonlyArray<Entry> = [
      ["send", 0, 0],
      ["recv", 0, 0],
      ["send", 0, 1],
      ["recv", 10, 1],
      ["send", 10, 2],
      ["recv", 20, 2]
    ]
    assert.deepStrictEqual(told(journal(messages, entries)), [
      ["c1 broadcast client", undefined, 0, 0, "was never answered"],
      ["n0 broadcast server", 0, 0, 0, undefined],
      ["n0 news producer", 1, 0, 10, undefined],
      ["n1 news consumer", 2, 10, 10, undefined],
      ["n1 news producer", 3, 10, 20, undefined],
      ["n2 news consumer", 4, 20, 20, undefined]
    ])
  })
})
