import { Init } from "../../../src/protocol/Message.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import type { AnyRpcs } from "../../../src/protocol/Rpcs.ts"
import { KeyValue, Timestamp } from "../../../src/protocol/Services.ts"
import * as WorkloadCalls from "../../../src/protocol/WorkloadCalls.ts"

const groups: Readonly<Record<string, AnyRpcs>> = {
  ...Object.fromEntries(Object.entries(WorkloadCalls).filter(([, value]) => "calls" in value)),
  KeyValue
}

/** Every RPC of the protocol by its group and type. */
export const allRpcs: Readonly<Record<string, AnyRpc>> = {
  Init,
  Timestamp,
  ...Object.fromEntries(
    Object.entries(groups).flatMap(([name, { calls }]) => calls.map((call) => [`${name}.${call.type}`, call]))
  )
}
