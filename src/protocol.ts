/**
 * The calls of Maelstrom's workloads and services, one group for each. A node implements a group with its `toLayer`; a
 * test calls nodes with the calls of a group. The schemas of the values in those calls are here too.
 *
 * ```ts
 * import { Echo } from "glomers/protocol"
 *
 * export const layer = Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) })
 * ```
 *
 * @module glomers/protocol
 */
export { Json, type Key, keyOf, Value } from "./protocol/Json.ts"
export { Init } from "./protocol/Message.ts"
export { KeyValue, Timestamp } from "./protocol/Services.ts"
export {
  Broadcast,
  CompletedMicroOperation,
  Counter,
  Echo,
  GrowOnlySet,
  Kafka,
  ListAppend,
  MicroOperation,
  Offset,
  Offsets,
  Txn,
  UniqueIds
} from "./protocol/WorkloadCalls.ts"
