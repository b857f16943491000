/** Writes values to a cluster, and checks which of them remain at the end. */
import { Array, Effect } from "effect"
import { rendezvous } from "../../../src/challenges/5-log/Ownership.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import { Broadcast, Counter, Kafka, type MicroOperation, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import type { Node } from "../../../src/services/Node.ts"

type Client = Node["Service"]

/** All writes to a cluster: the numbers from 1 to `attempted`, and the acknowledged numbers among them. */
export interface Written {
  attempted: number
  readonly acknowledged: Set<number>
}

/** Acknowledged writes that a node lacks, and values that it has several times or that no client wrote. */
export interface Difference {
  readonly lost: number
  readonly extra: number
}

interface Workload {
  readonly challenge: string
  write(client: Client, node: NodeId, value: number): Effect.Effect<unknown, RpcError>
  compare(client: Client, node: NodeId, written: Written): Effect.Effect<Difference, RpcError>
  /** The node that stores the writes, if the cluster keeps its data only in the server. */
  readonly owner?: (nodes: ReadonlyArray<NodeId>) => NodeId
  /** Writes a long value that a node misses while it is down, and checks whether a node has that value. */
  readonly long?: {
    write(client: Client, node: NodeId, index: number): Effect.Effect<unknown, RpcError>
    has(client: Client, node: NodeId, index: number): Effect.Effect<boolean, RpcError>
  }
}

/** The long values together have 20 MiB. */
export const longValues = 20
const longValue = "x".repeat(1 << 20)

const difference = (values: ReadonlyArray<unknown>, { acknowledged, attempted }: Written): Difference => {
  const unique = new Set(values)
  return {
    lost: [...acknowledged].filter((value) => !unique.has(value)).length,
    extra: values.length - [...unique].filter((value) => Number(value) >= 1 && Number(value) <= attempted).length
  }
}

/** Sends values to these logs in turn, and polls them back. */
const logs = (keys: ReadonlyArray<string>): Pick<Workload, "write" | "compare"> => ({
  write: (client, node, msg) => client.call(Kafka.send, node, { key: keys[msg % keys.length]!, msg }),
  compare: Effect.fnUntraced(function* (client, node, written) {
    const values: Array<unknown> = []
    for (const key of keys) {
      for (let offset = 0; ;) {
        // A node may return fewer records than it has.
        const records = (yield* client.call(Kafka.poll, node, { offsets: { [key]: offset } })).msgs[key] ?? []
        const last = records.at(-1)
        if (last === undefined) {
          break
        }
        values.push(...records.map(([, value]) => value))
        offset = last[0] + 1
      }
    }
    return difference(values, written)
  })
})

export const workloads: ReadonlyArray<Workload> = [
  {
    challenge: "3c",
    write: (client, node, message) => client.call(Broadcast.broadcast, node, { message }),
    compare: (client, node, written) =>
      Effect.map(client.call(Broadcast.read, node, {}), ({ messages }) => difference([...messages], written))
  },
  {
    challenge: "4",
    write: (client, node) => client.call(Counter.add, node, { delta: 1 }),
    compare: (client, node, { acknowledged, attempted }) =>
      Effect.map(client.call(Counter.read, node, {}), ({ value }) => ({
        lost: Math.max(0, acknowledged.size - value),
        extra: Math.max(0, value - attempted)
      }))
  },
  { challenge: "5b", ...logs(["a"]), owner: (nodes) => rendezvous(nodes)("a") },
  {
    challenge: "5c",
    ...logs(["a", "b", "c", "d"]),
    long: {
      write: (client, node, index) => client.call(Kafka.send, node, { key: `long ${index}`, msg: longValue }),
      has: (client, node, index) =>
        Effect.map(
          client.call(Kafka.poll, node, { offsets: { [`long ${index}`]: 0 } }),
          ({ msgs }) => msgs[`long ${index}`]?.[0]?.[1] === longValue
        )
    }
  },
  {
    challenge: "6c",
    write: (client, node, value) => client.call(Txn.txn, node, { txn: [["w", value, value]] }),
    compare: Effect.fnUntraced(function* (client, node, written) {
      const values: Array<unknown> = []
      for (const some of Array.chunksOf([...written.acknowledged], 1000)) {
        const { txn } = yield* client.call(Txn.txn, node, {
          txn: some.map((key): MicroOperation => ["r", key, null])
        })
        values.push(...txn.map(([, , value]) => value).filter((value) => value !== null))
      }
      return difference(values, written)
    }),
    long: {
      write: (client, node, index) => client.call(Txn.txn, node, { txn: [["w", -1 - index, longValue]] }),
      has: (client, node, index) =>
        Effect.map(
          client.call(Txn.txn, node, { txn: [["r", -1 - index, null]] }),
          ({ txn }) => txn[0]?.[2] === longValue
        )
    }
  }
]
