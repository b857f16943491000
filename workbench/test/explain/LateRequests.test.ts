import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { reportOf } from "../../plan/execute.ts"
import type { Nodes } from "../../plan/TestPlan.ts"
import type { JournalEntry } from "../../record/Journal.ts"
import * as TestOptions from "../../run/TestOptions.ts"

const processes: Nodes = { kind: "process", bin: "node.mjs", args: [] }
const simulated: Nodes = { ...processes, kind: "guest", digest: "" }

const transfer = (
  id: number,
  src: string,
  dest: string,
  body: object,
  sent: number,
  received: number
): ReadonlyArray<JournalEntry> => {
  const message = { id, src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body }
  return [
    { event: "send", timeNanos: sent * 1e9, message, size: 1 },
    { event: "recv", timeNanos: received * 1e9, message, size: 1 }
  ]
}

/** Reports on one request, which arrives after `seconds`. Its client gives up at 5 s. */
const reported = (nodes: Nodes, seconds: number, repliedAt = 7) => {
  const echo = { process: 0, f: "echo", value: "hi" }
  const history = [
    { ...echo, index: 0, type: "invoke", time: 0 },
    { ...echo, index: 1, type: "info", time: 5e9, error: "net-timeout" }
  ] as const
  const journal = [
    ...transfer(0, "c0", "n0", { type: "echo", echo: "hi", msg_id: 1 }, 0, seconds),
    ...transfer(1, "n0", "c0", { type: "echo_ok", echo: "hi", in_reply_to: 1 }, repliedAt, repliedAt)
  ]
  const options = TestOptions.make({ nodeCount: 1, concurrency: 1 })
  const plan = { challenge: null, workload: "echo", nodes, options, limits: null, strict: false } as const
  const { anomalies, remarks = [] } = reportOf(plan, { history, journal, originNanos: 0, logs: {} })
  const fact = anomalies[0]!.explanation!.facts.find((text) => text.includes("timed out"))
  return { fact, isCalledSlow: anomalies.some(({ cause }) => cause?.kind === "late-reply"), remarks }
}

describe("a reply after the client's timeout", () => {
  it("is blamed on the node if the request arrived in good time", () => {
    assert.deepStrictEqual(reported(processes, 2), { fact: undefined, isCalledSlow: true, remarks: [] })
  })

  it.each([3, 7])("is blamed only on the network if a simulated request took %d s", (seconds) => {
    const remark = `The network delivered 1 request late, by up to ${seconds}.0 s. Clients wait for 5.0 s.`
    const fact = `c0 timed out after 5.0 s, and its request took ${seconds}.0 s to reach n0.`
    assert.deepStrictEqual(reported(simulated, seconds), { fact, isCalledSlow: false, remarks: [remark] })
  })

  it("is blamed on the node despite a late request if the node alone took longer than the timeout", () => {
    assert.isTrue(reported(simulated, 3, 9).isCalledSlow)
  })

  it("may be due to an overloaded machine if the request reached a process late", () => {
    const { isCalledSlow, remarks } = reported(processes, 7)
    assert.isFalse(isCalledSlow)
    assert.match(remarks.join(), /^The network delivered 1 request late, .* the machine may have been overloaded\.$/)
  })
})
