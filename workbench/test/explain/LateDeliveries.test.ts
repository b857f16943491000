import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Journal } from "../../record/Journal.ts"
import { withinLimits } from "../../run/Figures.ts"
import { withEvidence } from "../../run/judgeWithEvidence.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"

const options = TestOptions.make({ nodeCount: 2, latency: "100 millis" })
const limits = { serverMessagesPerOperation: 30, medianLatencyMillis: 400, maximumLatencyMillis: 600 }

/** The remarks on a run with these figures, in which `late` of 100 messages took `by` ms more than their latency. */
const remarksOn = ({
  by = 20,
  isRealTime = true,
  late = 10,
  maximum = 590,
  median = 420,
  messages = 12,
  src = "n0"
}) => {
  const journal = Array.from({ length: 100 }, (_, id): Journal => {
    const message = { id, src: NodeId.make(src), dest: NodeId.make("n1"), body: { type: "gossip", value: id } }
    return [
      { event: "send", timeNanos: id * 1e9, message, size: 1 },
      { event: "recv", timeNanos: id * 1e9 + (100 + (id < late ? by : -0.6)) * 1e6, message, size: 1 }
    ]
  }).flat()
  const record = { history: [], journal, originNanos: 0, logs: {} }
  const result = {
    ...judge("broadcast", options, record, { strict: false }),
    ...withinLimits(true, limits, { serverMessagesPerOperation: messages, stableLatencyMillis: { median, maximum } })
  }
  return withEvidence(workloads.broadcast, options, record, result, isRealTime).remarks
}

describe("the note on the workbench's own delay", () => {
  it("gives the delay and advice if processes miss a limit of latency", () => {
    assert.deepStrictEqual(remarksOn({}), [
      "The workbench itself delivered messages up to 20 ms late, and one in ten at least 20 ms late. " +
        "The machine may have been busy, so repeat the test on an idle machine or with --simulated."
    ])
  })

  it("names a single stall that can explain the maximum", () => {
    assert.match(remarksOn({ late: 1, by: 300, median: 370, maximum: 820 }).join(), /up to 300 ms late\. The machine/)
  })

  it.each([
    ["the delay is just above that of an idle machine", { by: 5 }],
    ["a long delay can explain a wide miss", { by: 60, median: 900, maximum: 1400 }],
    ["the limit of messages is missed too", { messages: 90 }]
  ])("appears if %s", (_, run) => assert.match(remarksOn(run).join(), /^The workbench itself delivered/))

  it.each([
    ["time is simulated", { isRealTime: false }],
    ["every limit is met", { median: 399 }],
    ["only the limit of messages is missed", { median: 399, messages: 31 }],
    ["the delay is that of an idle machine", { late: 100, by: 4 }],
    ["a few messages were briefly delayed", { late: 9, by: 50, median: 370, maximum: 610 }],
    ["only the requests of clients waited", { src: "c0" }],
    ["a single stall cannot explain the median", { late: 1, by: 300 }],
    ["the delay cannot explain the median", { median: 900, maximum: 950 }],
    ["the delay can explain the median, but not the maximum", { maximum: 1400 }]
  ])("does not appear if %s", (_, run) => assert.isEmpty(remarksOn(run)))
})
