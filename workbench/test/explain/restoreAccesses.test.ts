import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { index } from "../../explain/IndexedRun.ts"
import * as Stores from "../../explain/Stores.ts"
import type { JournalEntry } from "../../record/Journal.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { makeLog } from "../../world/stores/Accesses.ts"
import { keyValueStore, sequential } from "../../world/stores/Services.ts"

type Request = readonly [node: string, body: Body]

const write = (value: number): Body => ({ type: "write", value })
const cas = (from: number, to: number): Body => ({ type: "cas", from, to, create_if_not_exists: true })
const read: Body = { type: "read" }

/**
 * Sends requests to `seq-kv`, which shows its oldest state if `freshness` is 0. Returns the notes of the last request,
 * both with the store's own log and without that log.
 */
const notesOf = (requests: ReadonlyArray<Request>, freshness = 0) => {
  const store = sequential(keyValueStore, { nextDoubleUnsafe: () => freshness })
  const { accesses, record } = makeLog()
  const journal = requests.flatMap(([node, body], at): Array<JournalEntry> => {
    const [src, dest] = [NodeId.make(node), NodeId.make("seq-kv")]
    const asked = { id: 2 * at, src, dest, body: { ...body, key: "sum", msg_id: at } as Body }
    let isApplied = true
    const answer = store.handle(src, asked.body, () => (isApplied = body === read))
    const reply = { id: 2 * at + 1, src: dest, dest: src, body: { ...answer, in_reply_to: at } as Body }
    if (isApplied) {
      record(asked, answer, reply.id)
    }
    return [asked, reply].flatMap((message) =>
      (["send", "recv"] as const).map((event) => ({ timeNanos: at, event, message, size: 1 }))
    )
  })
  const [tested, stored] = [{ accesses }, {}].map((log) => {
    const run = index({ workload: workloads["g-counter"], history: [], journal, concurrency: 2, nodeCount: 2, ...log })
    const [asked, reply] = run.trace.messages.slice(-2)
    const [change] = Stores.changesBy(run, asked!)
    return { before: change?.before, after: change?.after, newer: Stores.newerThan(run, reply!) }
  })
  return { tested: tested!, stored: stored! }
}

const none = { before: undefined, after: undefined, newer: undefined }

const overtaken: ReadonlyArray<Request> = [
  ["n0", write(1)],
  ["n1", write(2)]
]

describe("the steps of a test and of its stored run", () => {
  it.each<[string, ReadonlyArray<Request>, object]>([
    ["mark a cas that confirms an old value as out of date", [...overtaken, ["n0", cas(1, 1)]], { newer: "2" }],
    ["do not mark a fresh read after such a cas", [...overtaken, ["n0", cas(1, 1)], ["n1", read]], {}],
    ["do not mark a cas that confirms the latest value", [...overtaken, ["n1", cas(2, 2)]], {}],
    ["show a cas to the same value that creates its key", [["n0", cas(0, 0)]], { after: "0" }],
    [
      "show a write of a value that its node had replaced",
      [...overtaken, ["n1", write(1)]],
      { before: "2", after: "1" }
    ]
  ])("%s", (_name, requests, notes) =>
    assert.deepStrictEqual(notesOf(requests), { tested: { ...none, ...notes }, stored: { ...none, ...notes } })
  )

  it("show a write of an old value if its node had read a newer value", () =>
    assert.containSubset(notesOf([...overtaken, ["n0", read], ["n0", write(1)]], 0.99).stored, { before: "2" }))

  it("mark a write on an old state if the store has recorded that", () =>
    assert.deepStrictEqual(notesOf([...overtaken, ["n0", write(1)]]).tested, { ...none, newer: "2" }))

  it("show a blind write that brings an old value back", () => {
    const notes = { ...none, before: "2", after: "1" }
    assert.deepStrictEqual(notesOf([...overtaken, ["n0", write(1)]], 0.99), { tested: notes, stored: notes })
  })

  it.each([0, 0.5, 0.99])("agree on every read and cas, with a freshness of %s", (freshness) => {
    const bodies = [read, cas(1, 1), cas(2, 2), cas(3, 3), cas(1, 2), cas(2, 1), cas(2, 3)]
    const choices = ["n0", "n1"].flatMap((node) => bodies.map((body): Request => [node, body]))
    const longer = (requests: ReadonlyArray<Request>) => choices.map((next) => requests.concat([next]))
    for (const requests of longer(overtaken).flatMap(longer).flatMap(longer)) {
      const { stored, tested } = notesOf(requests, freshness)
      assert.deepStrictEqual(stored, tested, JSON.stringify(requests))
    }
  })
})
