/**
 * The calls of Maelstrom's workloads and services, one group for each. A node implements a group with its `toLayer`; a
 * test calls nodes with the calls of a group.
 *
 * ```ts
 * import { Echo } from "glomers/protocol"
 *
 * export const layer = Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) })
 * ```
 *
 * @module glomers/protocol
 */
export { Init } from "../../src/protocol/Message.ts"
export { KeyValue, Timestamp } from "../../src/protocol/Services.ts"
export {
  Broadcast,
  Counter,
  Echo,
  GrowOnlySet,
  Kafka,
  ListAppend,
  Txn,
  UniqueIds
} from "../../src/protocol/WorkloadCalls.ts"
