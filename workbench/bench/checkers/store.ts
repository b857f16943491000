/** A correct store that handles the calls of all workloads, one at a time. */
import { Effect } from "effect"
import type { ListOperation, MicroOperation } from "../../../src/protocol/WorkloadCalls.ts"
import { KeyDoesNotExist, PreconditionFailed, type RpcError } from "../../../src/protocol/RpcError.ts"
import type { WorkloadName } from "../../workloads/Workloads.ts"

/** Answers a call by its type and request. */
export type Store = (type: string, request: any) => Effect.Effect<unknown, RpcError>

/** Starts empty. */
export const make = (workload: string): Store => {
  const registers = new Map<unknown, unknown>()
  const logs = new Map<string, Array<unknown>>()
  const committed = new Map<string, number>()
  const lists = new Map<unknown, ReadonlyArray<unknown>>()
  const values: Array<unknown> = []
  let sum = 0
  let ids = 0
  const shared: Calls = {
    echo: ({ echo }) => ({ echo }),
    generate: () => ({ id: ids++ }),
    add: ({ delta }) => {
      sum += delta
    },
    broadcast: ({ message }) => values.push(message),
    // The reply to a read of a counter, or of broadcast.
    read: () => ({ value: sum, messages: [...values] }),
    txn: ({ txn }: { readonly txn: ReadonlyArray<MicroOperation> }) => ({
      txn: txn.map(([f, key, value]) => {
        if (f === "w") {
          registers.set(key, value)
        }
        return [f, key, registers.get(key) ?? null]
      })
    }),
    send: ({ key, msg }) => {
      const log = logs.get(key) ?? []
      logs.set(key, log)
      return { offset: log.push(msg) - 1 }
    },
    poll: ({ offsets }) => ({
      msgs: Object.fromEntries(
        Object.entries<number>(offsets).map(([key, from]) => [
          key,
          (logs.get(key) ?? []).slice(from).map((message, index) => [from + index, message])
        ])
      )
    }),
    commit_offsets: ({ offsets }) => {
      for (const [key, offset] of Object.entries<number>(offsets)) {
        committed.set(key, Math.max(offset, committed.get(key) ?? 0))
      }
    },
    list_committed_offsets: ({ keys }: { readonly keys: ReadonlyArray<string> }) => ({
      offsets: Object.fromEntries(keys.flatMap((key) => (committed.has(key) ? [[key, committed.get(key)]] : [])))
    })
  }
  const own: { readonly [name in WorkloadName]?: Calls } = {
    "g-set": {
      add: ({ element }) => values.push(element),
      read: () => ({ value: [...values] })
    },
    "lin-kv": {
      read: ({ key }) =>
        registers.has(key) ? { value: registers.get(key) } : Effect.fail(new KeyDoesNotExist({ text: "" })),
      write: ({ key, value }) => registers.set(key, value),
      cas: ({ from, key, to }) =>
        registers.get(key) === from ? registers.set(key, to) : Effect.fail(new PreconditionFailed({ text: "" }))
    },
    "txn-list-append": {
      txn: ({ txn }: { readonly txn: ReadonlyArray<ListOperation> }) => ({
        txn: txn.map(([f, key, element]) => {
          if (f === "append") {
            lists.set(key, [...(lists.get(key) ?? []), element])
            return [f, key, element]
          }
          return [f, key, lists.get(key) ?? null]
        })
      })
    }
  }
  const calls: Calls = { ...shared, ...own[workload as WorkloadName] }
  return (type, request) =>
    Effect.suspend(() => {
      const answer = calls[type]!(request)
      return Effect.isEffect(answer) ? (answer as Effect.Effect<never, RpcError>) : Effect.succeed(answer)
    })
}

/** The handler of each type of call. It returns a reply, or an effect that fails. */
interface Calls {
  readonly [type: string]: (request: any) => unknown
}
