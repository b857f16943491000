import { assert, it } from "@effect/vitest"
import * as Retransmissions from "../../checkers/Retransmissions.ts"
import type { Journal } from "../../record/Journal.ts"

/** The remarks about 20 seconds, in each of which n0 sends n1 some bodies. Replies go the other way. */
const remarksOf = (bodiesAt: (second: number) => ReadonlyArray<object>, arrives = true) => {
  let id = 0
  const journal = Array.from({ length: 20 }, (_, second) =>
    bodiesAt(second).flatMap((body) => {
      const [src, dest] = "in_reply_to" in body ? ["n1", "n0"] : ["n0", "n1"]
      const message = { id: id++, src, dest, body }
      return (arrives ? ["send", "recv"] : ["send"]).map((event) => ({
        event,
        message,
        timeNanos: second * 1e9,
        size: 9
      }))
    })
  ).flat() as unknown as Journal
  return Retransmissions.remarks({ journal }, { nodeCount: 2, concurrency: 2 })
}

const copy = (msg_id: number, value: number) => ({ type: "copy", msg_id, value })
const reply = (in_reply_to: number) => ({ type: "copy_ok", in_reply_to })

it("names a request that is repeated with its id until the end, and never answered", () => {
  assert.deepStrictEqual(
    remarksOf(() => [copy(1, 7)]),
    [
      "No copy between nodes got a reply with in_reply_to, although each had a msg_id and 20 of 20 arrived. " +
        "They were still being repeated at the end."
    ]
  )
})

it("claims only that in_reply_to is missing if a node answers by type", () => {
  assert.deepStrictEqual(
    remarksOf((second) => [{ type: "copy_ok", msg_id: second + 1, success: second % 2 === 0 }]),
    [
      "No copy_ok between nodes got a reply with in_reply_to, although each had a msg_id and 20 of 20 arrived. " +
        "They were still being repeated at the end."
    ]
  )
})

it("names requests that are repeated side by side with new ids", () => {
  assert.lengthOf(
    remarksOf((second) => [copy(2 * second + 1, 7), copy(2 * second + 2, 8)]),
    1
  )
})

it.each([1, 2, 4])("names a growing number of requests that are each repeated every %i s with a new id", (period) => {
  const due = (second: number) =>
    Array.from({ length: Math.floor(second / period) + 1 }, (_, round) => second - round * period)
  assert.lengthOf(
    remarksOf((second) => due(second).map((value) => copy(100 * second + value + 1, value))),
    1
  )
})

it.each<[string, (second: number) => ReadonlyArray<object>]>([
  ["a heartbeat with a new id each time", (second) => [copy(second + 1, 7)]],
  ["a heartbeat whose library writes the id 0", () => [copy(0, 7)]],
  ["gossip whose content changes at the end", (second) => [copy(second + 1, second < 18 ? 7 : 8)]],
  [
    "gossip that returns to its first content between its news",
    (second) => [copy(second + 1, second % 2 === 0 ? 0 : second)]
  ],
  ["gossip that returns to two of its old contents", (second) => [copy(second + 1, second < 10 ? second : second % 2)]],
  ["messages without an id", () => [7, 8].map((value) => ({ type: "copy", value }))],
  ["requests that are answered", () => [copy(1, 7), reply(1)]],
  ["requests of which one was answered", (second) => [copy(1, 7), ...(second === 0 ? [copy(2, 8), reply(2)] : [])]],
  ["requests that are no longer repeated", (second) => (second < 10 ? [copy(1, 7)] : [{ type: "alive" }])],
  ["a request that has only just arrived", (second) => (second === 19 ? [copy(1, 7), copy(1, 7)] : [])]
])("says nothing about %s", (_, bodiesAt) => assert.isEmpty(remarksOf(bodiesAt)))

it("says nothing about requests of clients that are each forwarded once, although clients ask the same again", () => {
  const journal = Array.from({ length: 20 }, (_, second) => {
    const body = { type: "read", msg_id: second + 1, key: second % 2 }
    return [
      { id: 2 * second, src: "c1", dest: "n1", body },
      { id: 2 * second + 1, src: "n1", dest: "n0", body: { ...body, client: "c1" } }
    ].flatMap((message) => ["send", "recv"].map((event) => ({ event, message, timeNanos: second * 1e9, size: 9 })))
  }).flat() as unknown as Journal
  assert.isEmpty(Retransmissions.remarks({ journal }, { nodeCount: 2, concurrency: 2 }))
})

it("says nothing about requests that never arrived", () => assert.isEmpty(remarksOf(() => [copy(1, 7)], false)))
