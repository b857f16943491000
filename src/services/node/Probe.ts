/** The probe of a long call: a short call to the same receiver. If it is answered first, the long call was lost. */
import { Duration, Effect, Schedule } from "effect"
import { isLongerThan } from "../../protocol/JsonText.ts"
import { MessageId } from "../../protocol/Message.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as Rpc from "../../protocol/Rpc.ts"
import { KeyValue, services } from "../../protocol/Services.ts"
import type { CallOptions, Node } from "../Node.ts"
import { isLong } from "../shared/MessageBudget.ts"
import type { NodeLimits } from "../shared/NodeLimits.ts"

/**
 * Every node answers this, but not while it still handles the long `call`: a slow handler must not look like a loss. A
 * node of an earlier release refuses the probe, which is a reply too.
 */
export const Probe = Rpc.make("glomers_probe", { request: { call: MessageId } })

/** Returns the probe of a call. It is undefined if the call is short, or if its receiver is not a node or a store. */
export const probeOf = (
  node: Node["Service"],
  limits: NodeLimits,
  { dest, id, payload }: { readonly dest: NodeId; readonly id: MessageId; readonly payload: unknown },
  { hasLongReply = false, schedule }: CallOptions
): Effect.Effect<void> | undefined => {
  if (stores.has(dest)) {
    // A client usually waits for a call to a store, and a probe adds a round trip. So only very long calls have one.
    const read = Effect.ignore(node.call(KeyValue.read, dest, { key: "glomers/probe" }, options))
    return hasLongReply || isLong(limits, payload) ? read : undefined
  }
  const needsProbe = hasLongReply || (schedule !== undefined && isLongerThan(payload, maxShortLength))
  const probe = Effect.ignore(node.call(Probe, dest, { call: id }, options))
  return needsProbe && node.nodeIds.includes(dest) ? probe : undefined
}

/** Up to this many characters, a request with its envelope costs little more than a probe and its reply. */
const maxShortLength = 256

/** A probe is resent once, early, because lost probes would halve the speed of recovery. It ends with its look. */
const options: CallOptions = {
  schedule: Schedule.concat(Schedule.duration("100 millis"), Schedule.duration(Duration.infinity))
}

const stores: ReadonlySet<string> = new Set(Object.keys(services).filter((name) => name.endsWith("-kv")))
