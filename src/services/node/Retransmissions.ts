/** Sends the request and the probes of one call, as `LossDetection` decides. */
import { Deferred, Effect, MutableRef } from "effect"
import type { Body, MessageId } from "../../protocol/Message.ts"
import * as LossDetection from "./LossDetection.ts"
import { maxOpenProbes, resendProbeAfter, showsLoss, twoProbes } from "./Probe.ts"

/** A call in progress. */
export interface Retransmissions {
  /** Begins a step of the call's schedule, and waits for the reply. The first step sends the request. */
  readonly attempt: Effect.Effect<Body>
  /** Stops waiting for the replies to the request and its probes. */
  readonly end: Effect.Effect<void>
}

/** The requests of a node to one receiver. */
export interface Link {
  readonly receiver: MutableRef.MutableRef<LossDetection.Receiver>
  /** The id that the node's next request will have. */
  nextId(): number
  /** Returns the id for a new request, whose reply completes `reply` until the id is closed. */
  open(reply: Deferred.Deferred<Body>, isPrompt: () => boolean): MessageId
  close(id: MessageId): void
}

/** What a call needs in order to hold back. */
export interface Probing {
  /** Measures the request at its second step, which most calls never reach. Undefined if it must not hold back. */
  cost(): LossDetection.Cost | undefined
  /** Sends a probe with a new `id` for the `call`. */
  send(id: MessageId, call: MessageId): Effect.Effect<void>
}

/** Begins a call. Its state is mutable, but only its own steps see that state, and they do not overlap. */
export const begin = (
  link: Link,
  send: (id: MessageId) => Effect.Effect<void>,
  probing: Probing | undefined
): Retransmissions => {
  const reply = Deferred.makeUnsafe<Body>()
  let steps = 0
  const id = link.open(reply, () => steps === 1)
  let call: LossDetection.Call | undefined
  let cost: LossDetection.Cost | undefined
  /** The probes since the last transmission. They outlive their steps, because a round trip may last many steps. */
  let probes: { readonly ids: Array<MessageId>; readonly firstReply: Deferred.Deferred<Body> } | undefined

  const closeProbes = (): void => {
    probes?.ids.forEach(link.close)
    probes = undefined
  }

  /** Records that the request is on its way, or at its receiver, just now. */
  const renew = (): void => {
    closeProbes()
    call = { id, firstLaterId: link.nextId(), steps: 0, probes: link.receiver.current.probes }
  }

  const transmit = (): Effect.Effect<void> => {
    renew()
    if (cost !== undefined) {
      MutableRef.set(link.receiver, LossDetection.withResent(link.receiver.current, id, cost.characters))
    }
    return send(id)
  }

  const probe = ({ send }: Probing, { characters, isLong }: LossDetection.Cost): Effect.Effect<unknown> => {
    const { firstReply, ids } = (probes ??= { ids: [], firstReply: Deferred.makeUnsafe() })
    const stepOfProbe = steps
    const probeId = link.open(firstReply, () => steps === stepOfProbe)
    if (ids.push(probeId) > maxOpenProbes) {
      link.close(ids.shift()!)
    }
    const again = Effect.suspend(() => (Deferred.isDoneUnsafe(firstReply) ? Effect.void : send(probeId, id)))
    const isResent = isLong || characters > twoProbes
    return Effect.andThen(
      send(probeId, id),
      isResent ? Effect.forkChild(Effect.delay(again, resendProbeAfter)) : Effect.void
    )
  }

  const step = (): Effect.Effect<unknown> => {
    steps += 1
    cost = steps === 2 ? probing?.cost() : cost
    if (call === undefined || cost === undefined || probing === undefined) {
      return transmit()
    }
    const [decision, receiver] = LossDetection.decide(call, cost, link.receiver.current)
    MutableRef.set(link.receiver, receiver)
    call = { ...call, steps: call.steps + 1, probes: receiver.probes }
    return decision === "Send"
      ? transmit()
      : Effect.andThen(decision === "Probe" ? probe(probing, cost) : Effect.void, watchProbes)
  }

  /** Acts on the first reply to a probe, if it comes during this step. */
  const watchProbes = (): Effect.Effect<unknown> =>
    probes === undefined
      ? Effect.void
      : Deferred.await(probes.firstReply).pipe(
          Effect.flatMap((body) => (showsLoss(body) ? transmit() : Effect.sync(renew))),
          Effect.forkChild
        )

  return {
    attempt: Effect.andThen(Effect.suspend(step), Deferred.await(reply)),
    end: Effect.sync(() => {
      link.close(id)
      closeProbes()
    })
  }
}
