/** Histories of any length: a workload's own clients call one correct store, without a network between them. */
import { Effect } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Connection } from "../../world/clients/Client.ts"
import type { History, Operation } from "../../record/History.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import type { AnyWorkload, Completion, Invocation } from "../../workloads/Workload.ts"
import * as Store from "./store.ts"

const node = NodeId.make("n0")
const concurrency = 10

/**
 * A history of ten clients that take turns: each ends an operation and begins its next. One client runs the final
 * phase.
 */
export const longHistory = (workload: AnyWorkload, operations: number): History => {
  const store = Store.make(workload.name)
  const options = {
    nodeIds: [node],
    concurrency,
    topology: {},
    keyCount: undefined,
    maxTxnLength: 4,
    maxWritesPerKey: 16,
    rate: 1000
  }
  const connection = {
    id: NodeId.make("c1"),
    node,
    call: (rpc: { readonly type: string }, request: unknown) => store(rpc.type, request)
  } as Connection
  const generator = workload.generator(options, Seeds.random("0", "generator"))
  const clients = Array.from({ length: concurrency }, (_, process) => ({
    process,
    client: workload.client(connection, options),
    pending: undefined as Invocation | undefined
  }))
  const history: Array<Operation> = []
  const record = (process: number, type: Operation["type"], entry: Invocation) => {
    const operation: Operation = { index: history.length, time: history.length * 500_000, process, ...entry, type }
    history.push(operation)
    generator.observe?.(operation)
  }
  const end = (thread: (typeof clients)[number], operation: Invocation) => {
    const completion: Completion = Effect.runSync(
      Effect.catch(thread.client.invoke(operation), (error) => Effect.succeed(workload.onError(operation, error)))
    )
    record(thread.process, completion.type, { ...operation, ...completion })
    if (completion.type === "info") {
      thread.process += concurrency
      thread.client = workload.client(connection, options)
    }
  }
  for (let turn = 0; turn < operations + concurrency; turn++) {
    const thread = clients[turn % concurrency]!
    if (thread.pending !== undefined) {
      end(thread, thread.pending)
    }
    thread.pending = turn < operations ? generator.next(turn % concurrency) : undefined
    if (thread.pending !== undefined) {
      record(thread.process, "invoke", thread.pending)
    }
  }
  const [first] = clients
  const final = workload.finalGenerator?.(options, generator, Seeds.random("0", "final generator"))?.(0)
  for (let operation = final?.next(0); operation !== undefined; operation = final?.next(0)) {
    record(first!.process, "invoke", operation)
    end(first!, operation)
    final?.observe?.(history.at(-1)!)
  }
  return history
}
