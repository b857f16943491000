import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { JournalEntry } from "../../record/Journal.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { tinyHistory } from "../record/tinyHistory.ts"

const sent = (seconds: number, src: string, dest: string, body: object): JournalEntry => ({
  timeNanos: seconds * 1e9,
  event: "send",
  message: { id: 0, src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body },
  size: 0
})

/** The findings of a valid run whose only value is broadcast in the first second, and read after `finalSeconds`. */
const warningsOf = (journal: ReadonlyArray<JournalEntry>, finalSeconds = 11) => {
  const history = tinyHistory(
    [0, "invoke", "broadcast", 7],
    [0, "ok", "broadcast", 7],
    [0, "invoke", "read", null, { final: true }],
    [0, "ok", "read", [7], { final: true }]
  ).map((entry) => Object.assign(entry, { time: (entry.final ? finalSeconds : 1) * 1e9 }))
  const options = TestOptions.make({ nodeCount: 2, concurrency: 1 })
  const { valid, warnings } = judge("broadcast", options, { history, journal, originNanos: 0, logs: {} })
  assert.isTrue(valid)
  return warnings.map(({ finding }): object | undefined => finding)
}

/** Rounds of messages from n0 in the second after `from`, with a message for each of some values in each round. */
const rounds = (count: number, values: number, { dest = "n1", from = 10, more = {} } = {}) =>
  Array.from({ length: count * values }, (_, index) =>
    sent(from + Math.floor(index / values) / count, "n0", dest, {
      type: "tell",
      value: index % values,
      msg_id: index,
      ...more
    })
  )

describe("messages that circulate until the final reads", () => {
  it("get a warning that names the message that was repeated most", () => {
    const again = sent(10.999, "n0", "n1", { type: "tell", value: 3 })
    assert.deepStrictEqual(warningsOf([...rounds(50, 5), again]), [
      { kind: "circulating-message", src: "n0", dest: "n1", content: '{"type":"tell","value":3}', count: 51 }
    ])
  })

  it.each([
    { what: "gossip every 10 ms", journal: rounds(100, 1) },
    { what: "many values that are each sent every 100 ms", journal: rounds(10, 100) },
    { what: "equal replies", journal: rounds(500, 1, { more: { in_reply_to: 1 } }) },
    { what: "requests to a store", journal: rounds(500, 1, { dest: "lin-kv" }) },
    { what: "repetitions that have ended", journal: rounds(500, 1, { from: 8 }) }
  ])("are not confused with $what", ({ journal }) => assert.deepStrictEqual(warningsOf(journal), []))

  it("are not reported within a second of the last request", () =>
    assert.deepStrictEqual(warningsOf(rounds(500, 1, { from: 0.5 }), 1.5), []))

  it.effect("are reported in simulated time too, if latency keeps them below the limit that stops a test", () =>
    Effect.gen(function* () {
      const program = `${import.meta.dirname}/../fixtures/nodes/ping-pong.mjs`
      const settings = { nodeCount: 2, latency: "2 millis", timeLimit: "1 second", recovery: "2 seconds" } as const
      const { result } = yield* JudgedTest.run({ program }, { workload: "broadcast", ...settings })
      assert.deepStrictEqual([result.valid, ...result.warnings.map(({ name }) => name)], [true, "endless-messages"])
    })
  )
})

/** A `cas` every 100 ms from the first second on, which the store answers after `tripSeconds`. */
const attempts = ({ count = 100, tripSeconds = 0.1, answer = { type: "error", code: 22 } as object, step = 0 }) =>
  Array.from({ length: count }).flatMap((_, id): ReadonlyArray<JournalEntry> => [
    sent(1 + id / 10, "n0", "lin-kv", { type: "cas", from: id * step, msg_id: id }),
    Object.assign(sent(1 + id / 10 + tripSeconds, "lin-kv", "n0", Object.assign({ in_reply_to: id }, answer)), {
      event: "recv"
    })
  ])

describe("a refused request that is repeated without a pause", () => {
  it("gets a warning with the store's answer, although latency slows it down", () =>
    assert.containSubset(warningsOf(attempts({})), [
      { kind: "refused-forever", src: "n0", content: '{"type":"cas","from":0}', answer: '{"type":"error","code":22}' }
    ]))

  it.each([
    { what: "a timer that tries for a lease", journal: attempts({ tripSeconds: 0.02 }) },
    { what: "attempts with new values", journal: attempts({ step: 1 }) },
    { what: "requests that succeed", journal: attempts({ answer: { type: "cas_ok" } }) },
    { what: "a loop that has ended", journal: attempts({ count: 50 }) }
  ])("is not confused with $what", ({ journal }) => assert.deepStrictEqual(warningsOf(journal), []))
})

const init = (client: string) => sent(0, client, "n0", { type: "init", msg_id: 1 })
const answer = (client: string, type = "init_ok") => sent(0, "n0", client, { type, in_reply_to: 1 })

describe("a second answer to init", () => {
  it("gets a warning", () =>
    assert.deepStrictEqual(warningsOf([init("c0"), answer("c0"), answer("c0")]), [
      { kind: "repeated-init-reply", node: "n0", count: 2 }
    ]))

  it("is not confused with the answer after a restart, or with a second answer to another request", () => {
    const read = [sent(0, "c2", "n0", { type: "read", msg_id: 1 }), answer("c2", "read_ok"), answer("c2", "read_ok")]
    assert.deepStrictEqual(warningsOf([init("c0"), answer("c0"), init("c1"), answer("c1"), ...read]), [])
  })
})
