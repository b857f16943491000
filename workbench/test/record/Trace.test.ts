import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Operation } from "../../record/History.ts"
import { type JournalEntry, type Loss, SentMessage } from "../../record/Journal.ts"
import * as Spans from "../../record/Spans.ts"
import * as Trace from "../../record/Trace.ts"

/** A message that is sent at the first of its times, and arrives at the others. */
type Written = readonly [way: string, body: object, times: ReadonlyArray<number>, loss?: Loss]

const journalOf = (...messages: ReadonlyArray<Written>) =>
  messages
    .flatMap(([way, body, times, loss], id) => {
      const [src, dest] = way.split(" ").map((name) => NodeId.make(name))
      const message = Object.assign(new SentMessage(id, src!, dest!, JSON.stringify(body)), loss && { loss })
      return times.map((timeNanos, at): JournalEntry => ({ timeNanos, event: at ? "recv" : "send", message, size: 1 }))
    })
    .toSorted((left, right) => left.timeNanos - right.timeNanos)

const fault = (name: string, from: number, to: number, value: unknown) =>
  (
    [
      [from, "start", null],
      [from, "start", value],
      [to, "stop", null],
      [to, "stop", "over"]
    ] as const
  ).map(([time, f, value]): Operation => ({
    index: 0,
    time,
    type: "info",
    process: "nemesis",
    f: `${f}-${name}`,
    value
  }))

const fates = (source: Trace.Source) => {
  const { fateOf, messages } = Trace.make(source)
  return messages.map(fateOf).map((fate) => (fate.kind === "lost" ? `${fate.by}: ${fate.fault?.name}` : fate.kind))
}

const news = { type: "news" }
const cut = fault("partition", 10, 100, ["isolated", { n1: ["n0"] }])

describe("the fate of a message", () => {
  const journal = journalOf(
    ["n0 n1", news, [0, 5]],
    ["n0 n1", news, [20], { by: "cut", nanos: 25 }],
    ["n0 n1", news, [99]],
    ["n1 n0", news, [99, 100]]
  )

  it("tells a loss from a message that is in flight at the end, even under a fault", () => {
    assert.deepStrictEqual(fates({ journal, history: cut }), ["arrived", "cut: partition", "in-flight", "arrived"])
    assert.deepStrictEqual(
      Spans.make(journal).flatMap(({ message, problem }) => (problem ? [[message.id, problem]] : [])),
      [[1, "was lost"]]
    )
  })

  it("is a loss in a stored journal only if the message is overdue and a fault explains that", () => {
    const stored = JSON.parse(JSON.stringify(journal))
    const expected = ["arrived", "fault: partition", "in-flight", "arrived"]
    assert.deepStrictEqual(fates({ journal: stored, history: cut }), expected)
    assert.deepStrictEqual(fates({ journal: stored }), ["arrived", "in-flight", "in-flight", "arrived"])
  })

  it("is a loss if its receiver is down, unless a copy arrives after the node was started again", () => {
    const journal = journalOf(
      ["c0 n1", { type: "init" }, [0, 0]],
      ["n0 n1", news, [1, 20]],
      ["n0 n1", news, [2, 20, 60]],
      ["c1 n1", { type: "init" }, [40, 55]],
      ["n0 n1", news, [45, 50]]
    )
    const history = fault("crash", 10, 58, ["crashed", ["n1"]])
    assert.deepStrictEqual(fates({ journal, history }), ["arrived", "crash: crash", "arrived", "arrived", "arrived"])
    assert.strictEqual(Trace.make({ journal, history }).byId(2)?.received, 60)
  })
})

const pairs = (...messages: ReadonlyArray<Written>) => {
  const trace = Trace.make({ journal: journalOf(...messages) })
  return trace.messages.map((each) => trace.repliesTo(each).map(({ message }) => message.id))
}

describe("the replies to a request", () => {
  const ask = { type: "ask", msg_id: 1 }
  const answer = { type: "ask_ok", in_reply_to: 1 }

  it("come from its receiver, and include lost and repeated replies", () => {
    assert.deepStrictEqual(
      pairs(["n0 n1", ask, [0, 1]], ["n2 n0", answer, [2, 3]], ["n1 n0", answer, [4]], ["n1 n0", answer, [5, 6]]),
      [[2, 3], [], [], []]
    )
  })

  it("answer requests in order if a node uses one msg_id for all, and never a request that did not arrive", () => {
    assert.deepStrictEqual(
      pairs(
        ["n0 n1", ask, [0]],
        ["n0 n1", ask, [1, 5]],
        ["n0 n1", ask, [2, 6]],
        ["n1 n0", answer, [7, 9]],
        ["n1 n0", answer, [8, 9]]
      ),
      [[], [3], [4], [], []]
    )
  })
})
