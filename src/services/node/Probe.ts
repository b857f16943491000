/** The probe of a call that holds back: a short, later call to the same receiver, whose reply shows a loss. */
import { Duration, Effect, Schedule, Schema } from "effect"
import { MessageId } from "../../protocol/Message.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as Rpc from "../../protocol/Rpc.ts"
import { isStore, KeyValue } from "../../protocol/Services.ts"
import type { CallOptions, Node } from "../Node.ts"

/**
 * Every node answers this at once, and says whether it still handles the `call`: a slow handler must not look like a
 * loss. A node of an earlier release leaves that field out or refuses the probe, which is a reply too.
 */
export const Probe = Rpc.make("glomers_probe", {
  request: { call: MessageId },
  reply: { isHandling: Schema.optionalKey(Schema.Boolean) }
})

/**
 * Returns the probe of a call, which succeeds with whether the call was lost. Only the calls to a node or a store have
 * one, and a probe has none of its own.
 */
export const probeOf = (
  node: Node["Service"],
  dest: NodeId,
  call: MessageId,
  { schedule }: CallOptions
): Effect.Effect<boolean> | undefined => {
  if (schedule === options.schedule) {
    return undefined
  }
  if (isStore(dest)) {
    return Effect.as(Effect.ignore(node.call(KeyValue.read, dest, { key: "glomers/probe" }, options)), true)
  }
  return node.nodeIds.includes(dest)
    ? Effect.match(node.call(Probe, dest, { call }, options), {
        onSuccess: ({ isHandling = false }) => !isHandling,
        onFailure: () => true
      })
    : undefined
}

/** A probe is resent once, early, because lost probes would halve the speed of recovery. It ends with its step. */
const options: CallOptions = {
  schedule: Schedule.concat(Schedule.duration("100 millis"), Schedule.duration(Duration.infinity))
}
