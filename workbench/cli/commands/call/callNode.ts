/**
 * Sends a request to a node, and prints the reply. The calls of built-in nodes and services are known, so their
 * requests and replies are checked with their schemas. A program behind `glomers bridge` gets any request as it is.
 */
import { Console, Effect, Record, Schema } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import * as NatsNode from "../../../nats/NatsNode.ts"
import { Json, parseJson } from "../../../../src/protocol/Json.ts"
import { explain } from "../../../../src/protocol/Text.ts"
import { encoder, toJson } from "../../../../src/protocol/Payload.ts"
import type { AnyRpc } from "../../../../src/protocol/Rpc.ts"
import type { RpcError } from "../../../../src/protocol/RpcError.ts"
import { services } from "../../../../src/protocol/Services.ts"
import * as Policy from "../../../../src/services/Policy.ts"
import { payloadOf } from "../../../data/Bodies.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import { type CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Fails with `CannotRun` if the request is invalid, or if the node replies with an error or not at all. */
export const callNode = (input: Input<typeof parameters>) =>
  Effect.gen(function* () {
    const { cluster, node, request, type } = input
    const rpc = yield* rpcOf(node, type, yield* NatsCluster.read(cluster))
    const payload = yield* Effect.try({ try: () => parseJson(request), catch: () => "not JSON" }).pipe(
      Effect.flatMap(Schema.decodeUnknownEffect(toJson(rpc.request))),
      Effect.mapError((error) => cannotRun(`invalid ${type} request: ${explain(error)}`))
    )
    const client = yield* NatsNode.makeClient(cluster)
    const reply = yield* client.call(rpc, node, payload).pipe(
      Effect.provideService(Policy.RpcTimeout, NatsNode.clientTimeout),
      Effect.mapError((error) => cannotRun(describe(node, error)))
    )
    // The reply of a bridged node is decoded as the whole body.
    yield* Console.log(JSON.stringify(payloadOf(encoder(rpc.reply)(reply))))
  }).pipe(Effect.scoped, NatsFlags.connected(input.transport, input.login))

/** The call of this type that a node or a service answers. */
const rpcOf = (node: string, type: string, record: NatsCluster.ClusterRecord): Effect.Effect<AnyRpc, CannotRun> => {
  const among = (calls: ReadonlyArray<AnyRpc>) =>
    Effect.mapError(Effect.fromNullishOr(calls.find((call) => call.type === type)), () =>
      cannotRun(`${node} has no request ${type}, expected one of: ${calls.map((call) => call.type).join(", ")}`)
    )
  if (Object.hasOwn(services, node)) {
    return among(services[node as keyof typeof services].calls)
  }
  if (!record.nodes.some((id) => id === node)) {
    return cannotRun(`there is no node ${node}, only ${record.nodes.join(", ")}`)
  }
  const workload = record.build === NatsCluster.bridgedBuild ? undefined : find(record.challenge)?.workload
  return workload === undefined
    ? Effect.succeed({ type, replyType: `${type}_ok`, request: AnyRequest, reply: AnyFields })
    : among(workloads[workload].rpcs.calls)
}

const AnyFields = Schema.Record(Schema.String, Json)

/** Any fields, except those that the envelope would overwrite. */
const AnyRequest = AnyFields.check(
  Schema.makeFilter((fields) => {
    const payload = payloadOf(fields)
    const reserved = Object.keys(fields).find((name) => !Object.hasOwn(payload, name))
    return reserved === undefined || `${reserved} is a reserved field`
  })
)

const describe = (node: string, { _tag, code, details, text }: RpcError): string => {
  if (_tag === "Timeout") {
    // The service may not be running, since our own nodes do not need it.
    return Object.hasOwn(services, node) ? `${text}: is glomers services up?` : text
  }
  return `${text} (error ${code}${Record.isEmptyReadonlyRecord(details) ? "" : `, ${JSON.stringify(details)}`})`
}
