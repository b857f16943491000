/**
 * The API for writing a node: calls and their handlers, the services that a node can use, and programs that run it.
 *
 * A node is a `Layer` that registers handlers, usually with the `toLayer` of a group of calls. The groups of
 * Maelstrom's workloads are in `glomers/protocol`; `Rpcs.make` defines others.
 *
 * {@includeCode ../examples/gossip.ts}
 *
 * @module glomers
 */
import type { RpcError as AnyRpcError } from "./protocol/RpcError.ts"

// Messages, calls and their handlers
export { Body, Message } from "./protocol/Message.ts"
export { NodeId } from "./protocol/NodeId.ts"
export * as OneWay from "./protocol/OneWay.ts"
export * as Rpc from "./protocol/Rpc.ts"
export * as Rpcs from "./protocol/Rpcs.ts"
export { type Handler, RpcServer } from "./protocol/Rpcs.ts"
export * as RpcError from "./protocol/RpcError.ts"
/** Any error that can be the answer to a request. The namespace of the same name has a class for each of them. */
export type RpcError = AnyRpcError

// The node, its timers, and the schedules of its calls
export { type CallOptions, Node } from "./services/Node.ts"
export * as Policy from "./services/namespaces/Policy.ts"
export { sleep, Timers } from "./services/Timers.ts"
export * as Time from "./services/namespaces/Time.ts"

// The stores
export type { Collection, Options as CollectionOptions } from "./services/kv/Collection.ts"
export { fromStore, type Kv, LinKv, LwwKv, SeqKv } from "./services/kv/Kv.ts"
export { LinTso } from "./services/kv/LinTso.ts"
export type { Store } from "./services/kv/Store.ts"

// Batches, long replies and restarts
export * as GroupCommit from "./services/namespaces/GroupCommit.ts"
export { firstBatch } from "./services/shared/firstBatch.ts"
export { checkReplyLength } from "./protocol/checkReplyLength.ts"
export * as Incarnation from "./services/namespaces/Incarnation.ts"
export { idGenerator } from "./services/shared/Incarnation.ts"

// The node's disk
export * as Folded from "./services/namespaces/Folded.ts"
export { Durability, Storage, StorageOfNode } from "./services/storage/Storage.ts"
export type { Opened, StorageLog } from "./services/storage/LogFile.ts"
export { StorageError } from "./services/storage/StorageError.ts"

// Programs that run a node, in a process or in a test
export * as NodeProgram from "./services/node/NodeProgram.ts"
export * as NodeRuntime from "./services/node/NodeRuntime.ts"
export * as TestNode from "./services/testing/TestNode.ts"
export { type TestBody, type TestPeer, type TestPeers, TestTransport } from "./services/transport/TestTransport.ts"
export { Transport } from "./services/transport/Transport.ts"
