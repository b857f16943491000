/** The probe of a call that holds back: a short, later request to the same receiver, whose reply shows a loss. */
import { Duration, Schema } from "effect"
import { type Body, MessageId } from "../../protocol/Message.ts"
import * as Rpc from "../../protocol/Rpc.ts"
import { isStore, KeyValue } from "../../protocol/Services.ts"

/**
 * Every node answers this at once, and says whether it still handles the `call`: a slow handler must not look like a
 * loss. A node of an earlier release leaves that field out or refuses the probe, which is a reply too.
 */
export const Probe = Rpc.make("glomers_probe", {
  request: { call: MessageId },
  reply: { isHandling: Schema.optionalKey(Schema.Boolean) }
})

/** The body of a probe for a call to a node or a store. A store knows no probes, so it gets a read. */
export const probeFor = (call: MessageId, dest: string, msg_id: MessageId): Body =>
  isStore(dest) ? { key: "glomers/probe", type: KeyValue.read.type, msg_id } : { call, type: Probe.type, msg_id }

/** Whether the reply to a probe shows that the call's request or its reply was lost. */
export const showsLoss = (reply: Body): boolean => !(isReply(reply) && reply.isHandling === true)

const isReply = Schema.is(Probe.reply)

/** A probe is resent once, after this delay, because lost probes would halve the speed of recovery. */
export const resendProbeAfter: Duration.Duration = Duration.millis(100)

/** The characters of two probes and a reply. A request that costs no more than that gets only one probe in a step. */
export const twoProbes = 256

/** The number of a call's newest probes whose replies count. A round trip may last this many steps. */
export const maxOpenProbes = 64
