/**
 * The API for writing a node: calls and their handlers, the services that a node can use, and programs that run it.
 *
 * A node is a `Layer` that registers handlers, usually with the `toLayer` of a group of calls. The groups of
 * Maelstrom's workloads are in `glomers/protocol`; `Rpcs.make` defines others.
 *
 * {@includeCode ../../examples/gossip.ts}
 *
 * @module glomers
 */
export { Body, Message } from "../../src/protocol/Message.ts"
export { NodeId } from "../../src/protocol/NodeId.ts"
export * as OneWay from "../../src/protocol/OneWay.ts"
export * as Rpc from "../../src/protocol/Rpc.ts"
export * as RpcError from "../../src/protocol/RpcError.ts"
export * as Rpcs from "../../src/protocol/Rpcs.ts"
export { type Handler, RpcServer } from "../../src/protocol/Rpcs.ts"
export * as GroupCommit from "./namespaces/GroupCommit.ts"
export type { Collection, Options as CollectionOptions } from "../../src/services/kv/Collection.ts"
export { fromStore, type Kv, LinKv, LwwKv, SeqKv } from "../../src/services/kv/Kv.ts"
export { LinTso } from "../../src/services/kv/LinTso.ts"
export type { Store } from "../../src/services/kv/Store.ts"
export { type CallOptions, Node } from "../../src/services/Node.ts"
export * as NodeProgram from "../../src/services/node/NodeProgram.ts"
export * as Policy from "./namespaces/Policy.ts"
export { Durability, Storage, StorageOfNode } from "../../src/services/storage/Storage.ts"
export type { Opened, StorageLog } from "../../src/services/storage/LogFile.ts"
export { StorageError } from "../../src/services/storage/StorageError.ts"
export {
  type TestBody,
  type TestPeer,
  type TestPeers,
  TestTransport,
  Transport
} from "../../src/services/transport/Transport.ts"
export * as TestNode from "../../src/services/node/TestNode.ts"
export { Timers } from "../../src/services/Timers.ts"
export * as NodeRuntime from "./NodeRuntime.ts"
