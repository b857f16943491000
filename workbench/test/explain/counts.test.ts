import { assert, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { changeOf } from "../../explain/Values.ts"
import * as ValuesInMessages from "../../explain/ValuesInMessages.ts"
import * as Replies from "../../record/Replies.ts"
import * as Trace from "../../record/Trace.ts"
import { script } from "../support/explain/script.ts"

const sent = (src: string, dest: string, body: object) => ({ message: { src, dest, body }, sent: 0, received: 0 })

it("a client's request counts as answered if another node replies, even to a copy", () => {
  const [request, copy] = [sent("c2", "n0", { msg_id: 1 }), sent("c2", "n1", { msg_id: 1 })]
  const reply = sent("n1", "c2", { in_reply_to: 1 })
  assert.strictEqual(Replies.pair([request, reply]).replyTo(request), reply)
  assert.deepStrictEqual([request, copy].map(Replies.pair([request, copy, reply]).replyTo), [reply, reply])
})

it("a value and its version are not taken for another write", () => {
  const rows = [
    [8, 14, 10],
    [10, 8, 14],
    [8, 3, 14],
    [9, 15, 11]
  ]
  const journal = rows.map((row, id) => {
    const message = { id, src: NodeId.make("n1"), dest: NodeId.make("n0"), body: { type: "copy", writes: [row] } }
    return { timeNanos: 0, event: "send", message, size: 1 } as const
  })
  const trace = Trace.make({ journal })
  const writes = rows.map(([key, value]) => ({ key, value }))
  const valuesIn = ValuesInMessages.finder(writes.slice(0, 1), trace, writes)
  assert.deepStrictEqual(
    trace.messages.map((each) => valuesIn(each).size),
    [1, 0, 0, 0]
  )
})

it("the open requests of a silent node include those that it passed over before its last reply", () => {
  const { call, explain, send } = script("g-counter")
  const ask = (client: string) => void send(client, "n0", { type: "read", msg_id: 1 })
  const late = call(0, { type: "read" }, null, { value: 0 }, null, { type: "info" }, () => ask("c2"))
  ask("c3")
  ask("c4")
  const last = call(1, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  const { cause } = explain({ kind: "never-succeeded", f: "read", count: 2 }, [late, last])
  assert.containSubset(cause, { kind: "silent-node", open: 3, src: "c2" })
})

it.each([
  { isAnswered: false, first: { open: 2, src: "c3" } },
  { isAnswered: true, first: { open: 3, src: "n1" } }
])("a peer's message with an id is an open request only if its type gets replies: $isAnswered", (each) => {
  const { ask, call, explain, send } = script("g-counter")
  if (each.isAnswered) {
    ask("n0", "n1", { type: "notice" }, { type: "notice_ok" })
  }
  const late = call(0, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  send("n1", "n0", { type: "notice", msg_id: 99 })
  send("c3", "n0", { type: "read", msg_id: 1 })
  send("c4", "n0", { type: "read", msg_id: 1 })
  const last = call(1, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  const { cause } = explain({ kind: "never-succeeded", f: "read", count: 2 }, [late, last])
  assert.containSubset(cause, { kind: "silent-node", ...each.first })
})

it("a peer's message is no open request if only clients get replies to its type, but may be the last that arrived", () => {
  const { call, explain, send } = script("g-counter")
  const late = call(0, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  send("n1", "n0", { type: "read", msg_id: 99 })
  send("c3", "n0", { type: "read", msg_id: 1 })
  const last = call(1, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  const { message } = explain({ kind: "never-succeeded", f: "read", count: 2 }, [late, last])
  assert.match(message, /It left at least 1 request open, beginning with \S+ from c3\. .* received \S+ from n1/)
})

it("a silent node is not said to have stopped at a one-way message that it passed on", () => {
  const { call, explain, send } = script("g-counter")
  const late = call(0, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  send("n1", "n0", { type: "news", msg_id: 99 })
  send("n0", "n1", { type: "news", msg_id: 98 })
  send("c3", "n0", { type: "read", msg_id: 1 })
  const last = call(1, { type: "read" }, null, { value: 0 }, null, { type: "info" })
  const { cause } = explain({ kind: "never-succeeded", f: "read", count: 2 }, [late, last])
  assert.containSubset(cause, { kind: "silent-node", src: "c3" })
  assert.notProperty(cause, "next")
})

it("the change of a long object shows only the fields that differ", () => {
  const before = { incarnation: 51668582419889, version: 1767225600010, total: 0 }
  assert.strictEqual(changeOf("seq-kv", "n0", before, { ...before, total: 4 }).text, "n0: {total: 0 → 4}")
})
