import { assert, describe, it } from "@effect/vitest"
import { follow } from "../../run/frozenLoops.ts"

/** Measures the chains in rounds of messages. Each round is sent in full before any of its messages arrives. */
const chainsIn = (rounds, gapNanos = 0) => {
  let id = 0
  const journal = rounds.flatMap(([src, dest, body, copies = 1], round) => {
    const sent = Array.from({ length: copies }, () => ({ id: id++, src, dest, body }))
    return ["send", "recv"].flatMap((event) =>
      sent.map((message) => ({ timeNanos: round * gapNanos, event, message, size: 1 }))
    )
  })
  return follow(journal)()
}

const loopsIn = (rounds, gapNanos = 0) => chainsIn(rounds, gapNanos).repeated

const repeated = (rounds) => Array.from({ length: 50 }, (_, turn) => rounds(turn)).flat()

const quarrel = repeated(() => [
  ["n0", "n1", { type: "error" }],
  ["n1", "n0", { type: "error" }]
])

describe("a loop in which time stands still", () => {
  it("is counted from the first message that follows from its own repetition", () =>
    assert.strictEqual(loopsIn(quarrel), 96))

  it("may lead through several nodes", () =>
    assert.isAbove(loopsIn(repeated(() => [0, 1, 2].map((n) => [`n${n}`, `n${(n + 1) % 3}`, { type: "tell" }]))), 140))

  it("makes a long chain if its messages differ", () => {
    const rounds = quarrel.map(([src, dest], clock) => [src, dest, { type: "error", clock }])
    assert.deepStrictEqual(chainsIn(rounds), { repeated: 0, longest: 100 })
  })

  it("is not confused with a loop that takes time", () => assert.strictEqual(loopsIn(quarrel, 1e6), 0))

  it("is not confused with a burst of equal messages that are passed on and answered", () => {
    const way = ["n0", "n1", "n2", "lin-kv", "n2", "n1", "n0"]
    assert.strictEqual(loopsIn(way.slice(1).map((dest, at) => [way[at], dest, { type: "read" }, 50])), 0)
  })

  it("is not confused with new values that each wait for the same acknowledgement", () => {
    const rounds = repeated((value) => [
      ["n0", "n1", { type: "tell", value }],
      ["n1", "n0", { type: "told" }]
    ])
    assert.strictEqual(loopsIn(rounds), 0)
  })

  it.each([undefined, null, 0])("is not confused with polls whose in_reply_to is %s", (in_reply_to) => {
    const rounds = repeated((id) => [
      ["n0", "lin-kv", { type: "cas", msg_id: id, in_reply_to }],
      ["lin-kv", "n0", { type: "error", in_reply_to: id }]
    ])
    assert.deepStrictEqual(chainsIn(rounds), { repeated: 0, longest: 2 })
  })
})
