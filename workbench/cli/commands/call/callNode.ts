/**
 * Sends a request of the cluster's workload to a node, and prints the reply. Both are checked with the schemas of the
 * call.
 */
import { Console, Effect, Schema } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import * as NatsNode from "../../../nats/NatsNode.ts"
import { explain } from "../../../../src/protocol/Text.ts"
import { encoder, toJson } from "../../../../src/protocol/Payload.ts"
import type { AnyRpc } from "../../../../src/protocol/Rpc.ts"
import { services } from "../../../../src/protocol/Services.ts"
import { payloadOf } from "../../../data/Bodies.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import { type CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Fails with `CannotRun` if the workload has no such request, or if the node replies with an error or not at all. */
export const callNode = (input: Input<typeof parameters>) =>
  Effect.gen(function* () {
    const { cluster, node, request, type } = input
    const record = yield* NatsCluster.read(cluster)
    const calls = yield* callsOf(node, record)
    const rpc = calls.find((call) => call.type === type)
    if (rpc === undefined) {
      const known = calls.map((call) => call.type).join(", ")
      return yield* cannotRun(`${node} has no request ${type}, expected one of: ${known}`)
    }
    const payload = yield* Effect.mapError(
      Schema.decodeUnknownEffect(Schema.fromJsonString(toJson(rpc.request)))(request),
      (error) => cannotRun(`invalid ${type} request: ${explain(error)}`)
    )
    const client = yield* NatsNode.makeClient(cluster)
    const reply = yield* Effect.catchTag(client.call(rpc, node, payload), "Timeout", ({ text }) =>
      // The service may not be running, since our own nodes do not need it.
      Effect.fail(cannotRun(Object.hasOwn(services, node) ? `${text}: is glomers services up?` : text))
    )
    // A reply without fields of its own is decoded as the whole body.
    yield* Console.log(JSON.stringify(payloadOf(encoder(rpc.reply)(reply))))
  }).pipe(Effect.scoped, NatsFlags.connected(input.transport, input.login))

/** The calls that a node or a service answers. */
const callsOf = Effect.fnUntraced(function* (
  node: string,
  { challenge, nodes }: NatsCluster.ClusterRecord
): Effect.fn.Return<ReadonlyArray<AnyRpc>, CannotRun> {
  if (Object.hasOwn(services, node)) {
    return services[node as keyof typeof services].calls
  }
  const workload = find(challenge)?.workload
  if (!nodes.some((id) => id === node) || workload === undefined) {
    return yield* cannotRun(`there is no node ${node}, only ${nodes.join(", ")}`)
  }
  return workloads[workload].rpcs.calls
})
