import { Effect, Schema } from "effect"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { Node } from "../../../src/services/Node.ts"

/** Replies at once, with the payload of the request. */
export const echo = Node.serve(Echo.echo, ({ echo }) => Effect.succeed({ echo }))

const Slow = Rpc.make("slow", { request: { millis: Schema.Int } })

/** Replies after the time in the request. */
export const slow = Node.serve(Slow, ({ millis }) => Effect.as(Effect.sleep(millis), {}))
