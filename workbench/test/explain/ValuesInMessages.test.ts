import { assert, it } from "@effect/vitest"
import { finder, textsWith } from "../../explain/ValuesInMessages.ts"
import * as Trace from "../../record/Trace.ts"

it("a message with a whole database is read only a few times, however many of its keys have the value", () => {
  let reads = 0
  const database = new Proxy(Object.fromEntries(Array.from({ length: 300 }, (_, key) => [key, [1, 2]])), {
    get: (target, name) => (reads++, target[name as string])
  })
  const message = { id: 0, src: "n0", dest: "lin-kv", body: { type: "write", value: database } }
  const trace = Trace.make({ journal: [{ timeNanos: 0, event: "send", message, size: 1 }] as never })
  const [present, absent] = [
    { key: 7, value: 2 },
    { key: 300, value: 2 }
  ]
  assert.deepStrictEqual([...finder([present, absent], trace, [])(trace.messages[0]!)], [present])
  assert.isBelow(reads, 3 * 300)
})

it.each([(id: number) => `${id}`, (id: number) => `id-${"x".repeat(id)}`])(
  "a growing backlog is read only a few times, although each of its entries has another name: %#",
  (nameOf) => {
    const writes = Array.from({ length: 40 }, (_, key) => ({ key, value: 100 + key }))
    let reads = 0
    const journal = writes.map((_, id) => {
      const entries = writes.slice(0, id + 1).map(({ key, value }) => [nameOf(key), [["w", key, value]]])
      const backlog = new Proxy(Object.fromEntries(entries), { ownKeys: (all) => (reads++, Reflect.ownKeys(all)) })
      const message = { id, src: "n0", dest: "n1", body: { type: "backlog", backlog } }
      return { timeNanos: 0, event: "send", message, size: 1 }
    })
    const trace = Trace.make({ journal: journal as never })
    const valuesIn = finder(writes, trace, writes)
    assert.deepStrictEqual(
      trace.messages.map((each) => valuesIn(each).size),
      writes.map((_, id) => id + 1)
    )
    assert.isAtMost(reads, 3 * journal.length)
  }
)

it.each([
  { fields: { key: "9", msg: "2" }, hasOffset: true, count: 1 },
  { fields: { key: "8", msg: "2" }, hasOffset: true, count: 0 },
  { fields: { logs: { 9: { 2: 5 } } }, hasOffset: true, count: 0 },
  { fields: { sets: { 9: { 2: true } } }, hasOffset: false, count: 1 },
  { fields: { database: { 9: 1, 2: 5 } }, hasOffset: false, count: 0 }
])("a text stands for the value 2 of key 9 only if it belongs to that key: %j", ({ count, fields, hasOffset }) => {
  const message = { id: 0, src: "n0", dest: "n1", body: { type: "sync", ...fields } }
  const trace = Trace.make({ journal: [{ timeNanos: 0, event: "send", message, size: 1 }] as never })
  assert.lengthOf(textsWith({ key: 9, value: 2, ...(hasOffset && { hasOffset }) }, trace.messages[0]!, trace), count)
})
