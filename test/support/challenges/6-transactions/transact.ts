import { Effect, type Schema } from "effect"
import { Txn } from "../../../../src/protocol/WorkloadCalls.ts"
import type { TestCluster } from "../../services/TestCluster.ts"

/** Writes the registers in one transaction at a node. */
export const write = (cluster: TestCluster, id: string, registers: { readonly [key: string]: Schema.Json }) =>
  cluster.call(id, Txn.txn, { txn: Object.entries(registers).map(([key, value]) => ["w", key, value] as const) })

/** Reads the registers in one transaction at a node. */
export const read = (cluster: TestCluster, id: string, ...keys: ReadonlyArray<Schema.Json>) =>
  Effect.map(cluster.call(id, Txn.txn, { txn: keys.map((key) => ["r", key, null] as const) }), ({ txn }) =>
    txn.map(([, , value]) => value)
  )
