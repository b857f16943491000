import { assert, it } from "@effect/vitest"
import { finder } from "../../explain/ValuesInMessages.ts"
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
