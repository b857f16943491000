/**
 * A typed client for an application that calls a service over HTTP. It has an entry of its own, so that a node does not
 * load Effect's HTTP client.
 *
 * @module glomers/client
 */
export * as RpcClient from "./services/RpcClient.ts"
// The declaration of a client has to name this type.
export type { Rpc } from "./protocol/Rpc.ts"
