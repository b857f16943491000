/** Sends the request and the probes of one call, as `LossDetection` decides. */
import { Deferred, Effect, type Latch, MutableRef } from "effect"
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
  /** Released whenever the reply to a probe shows a loss, which wakes the calls that share that probe. */
  readonly lossShown: Latch.Latch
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
    const decision = decide(call, cost)
    call = { ...call, steps: call.steps + 1, probes: link.receiver.current.probes }
    return decision === "Send"
      ? transmit()
      : Effect.forkChild(holdBack(decision, call, cost, probing), { startImmediately: true })
  }

  const decide = (call: LossDetection.Call, cost: LossDetection.Cost): LossDetection.Decision => {
    const [decision, receiver] = LossDetection.decide(call, cost, link.receiver.current)
    MutableRef.set(link.receiver, receiver)
    return decision
  }

  /** Holds the request back until the reply to a probe arrives. The end of the step interrupts this. */
  const holdBack = (
    decision: "Probe" | "Wait",
    call: LossDetection.Call,
    cost: LossDetection.Cost,
    probing: Probing
  ): Effect.Effect<void> => {
    if (decision === "Probe") {
      return Effect.andThen(probe(probing, cost), Effect.flatMap(ownReply, onProbeReply))
    }
    return Effect.flatMap(Effect.raceFirst(ownReply, sharedLoss(call)), (body) => {
      if (body !== undefined) {
        return onProbeReply(body)
      }
      // Another call's probe cannot tell whether this call's handler is slow, so a long call may still have to ask.
      const next = decide(call, cost)
      return next === "Send" ? transmit() : holdBack(next, call, cost, probing)
    })
  }

  /** Waits for the first reply to the call's own probes, also to those of earlier steps. */
  const ownReply = Effect.suspend(() => (probes === undefined ? Effect.never : Deferred.await(probes.firstReply)))

  /** Waits until another call's probe shows a loss, and the call's request has left the link. */
  const sharedLoss = (call: LossDetection.Call): Effect.Effect<undefined> =>
    Effect.flatMap(link.lossShown.await, () =>
      LossDetection.hasLeftLink(call, link.receiver.current) ? Effect.undefined : sharedLoss(call)
    )

  const onProbeReply = (body: Body): Effect.Effect<void> =>
    showsLoss(body) ? Effect.andThen(link.lossShown.release, transmit) : Effect.sync(renew)

  return {
    attempt: Effect.andThen(Effect.suspend(step), Deferred.await(reply)),
    end: Effect.sync(() => {
      link.close(id)
      closeProbes()
    })
  }
}
