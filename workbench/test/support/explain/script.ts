import type { Body } from "../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import * as Evidence from "../../../explain/Evidence.ts"
import type { Operation } from "../../../record/History.ts"
import type { JournalEntry } from "../../../record/Journal.ts"
import { type WorkloadName, workloads } from "../../../workloads/Workloads.ts"

/** Writes a run of two nodes by hand. A second passes after each message, and client `i` talks to node `i`. */
export const script = (workload: WorkloadName) => {
  const history: Array<Operation> = []
  const journal: Array<JournalEntry> = []
  let [time, id] = [0, 0]
  const record = (entry: Omit<Operation, "index" | "time">): Operation => {
    history.push({ index: history.length, time, ...entry } as Operation)
    return history.at(-1)!
  }
  /** Returns a function that delivers the message later. */
  const send = (src: string, dest: string, body: object, arrives = true, pause = 1e9): (() => void) => {
    const message = { id: id++, src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body }
    const sent = { timeNanos: time, event: "send", message, size: 1 } as const
    journal.push(sent, ...(arrives ? [{ ...sent, event: "recv" } as const] : []))
    time += pause
    return () => void journal.push({ ...sent, event: "recv", timeNanos: time })
  }
  const nemesis = (f: string, value: unknown) => record({ type: "info", process: "nemesis", f, value })

  const fault = (name: string, value: unknown, during = () => {}): number => {
    const from = (time += 1e10)
    nemesis(`start-${name}`, null)
    nemesis(`start-${name}`, value)
    during()
    nemesis(`stop-${name}`, null)
    nemesis(`stop-${name}`, "healed")
    return from
  }
  const call = (
    node: number,
    request: Body,
    value: unknown,
    reply: object,
    result = value,
    more: object = {},
    during = () => {}
  ): Operation => {
    time += 1e10
    const [f, msg_id] = [request.type, id]
    record({ type: "invoke", process: node, f, value, ...("final" in more && { final: true }) })
    send(`c${node}`, `n${node}`, { ...request, msg_id })
    during()
    send(`n${node}`, `c${node}`, { type: `${f}_ok`, ...reply, in_reply_to: msg_id })
    return record({ type: "ok", process: node, f, value: result, ...more })
  }
  const explain = (
    finding: Finding.Finding,
    operations: ReadonlyArray<Operation> = [],
    more: Partial<Evidence.Setting> = {}
  ) =>
    Evidence.select([Finding.found(finding, operations)], {
      workload: workloads[workload],
      history,
      journal,
      concurrency: 2,
      nodeCount: 2,
      ...more
    })[0]!
  /** A request and its reply, in one instant. */
  const ask = (node: string, server: string, request: object, reply: object, isAnswered = true): void => {
    const msg_id = id
    send(node, server, { ...request, msg_id }, true, 0)
    send(server, node, { ...reply, in_reply_to: msg_id }, isAnswered, 0)
  }
  const read = (node: string, key: string, value: unknown) =>
    ask(node, "lin-kv", { type: "read", key }, { type: "read_ok", value })
  const write = (node: string, key: string, value: unknown, isAnswered = true) =>
    ask(node, "lin-kv", { type: "write", key, value }, { type: "write_ok" }, isAnswered)
  return { ask, call, explain, fault, send, store: { read, write } }
}
