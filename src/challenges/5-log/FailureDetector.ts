/**
 * Decides whether a request of `sharded` waits for a peer, or uses that peer's log in the store. This is a pure step
 * for one peer, and `FallBack` performs its actions. A wrong decision costs only messages or time.
 *
 * A slow peer must be left alone, because a second writer would slow it down further, and make more nodes fall back. So
 * a request that is late or refused only causes a ping, which the peer answers after a read from the store.
 *
 * ```text
 *          a request begins          a request is late or refused           the ping is overdue
 *   Idle ────────────────────▶ Trusted ────────────────────────▶ Suspected ────────────────────▶ Silent
 *        ◀────────────────────         ◀────────────────────────────┴───────────────────────────────┘
 *          no request waits                               the peer is alive
 * ```
 */
import { Data, HashMap, Option } from "effect"
import type { RpcError } from "../../index.ts"

export interface State {
  /**
   * - `Idle`: no request waits for the peer.
   * - `Trusted`: requests may wait for the peer, and a timer finds those that are late.
   * - `Suspected`: a ping is on its way, and requests still wait for the peer.
   * - `Silent`: the ping is overdue. Requests use the store at once. They still go to the peer too.
   */
  readonly peer: "Idle" | "Trusted" | "Suspected" | "Silent"
  /** The requests that wait only for the peer, by their ids. */
  readonly waiting: HashMap.HashMap<number, Waiting>
}

interface Waiting {
  readonly since: number
  /** The text of the peer's refusal, if it has refused the request as busy. */
  readonly refusal?: string
}

export const initial: State = { peer: "Idle", waiting: HashMap.empty() }

export type Event = Data.TaggedEnum<{
  /** A request was sent to the peer. */
  Began: { readonly id: number }
  /** The call to the peer has failed. */
  Failed: { readonly id: number; readonly error: RpcError }
  /** A request has its result, from the peer or the store, or has timed out. */
  Ended: { readonly id: number }
  TimerFired: {}
  PingOverdue: {}
  /** The peer has shown that it reaches the store: it has answered the ping, or stored a record. */
  Alive: {}
}>
export const Event = Data.taggedEnum<Event>()

export type Action = Data.TaggedEnum<{
  /** `SetTimer` and `Ping` each end the timer or the ping that is running. */
  SetTimer: { readonly afterMillis: number }
  Ping: {}
  UseStore: { readonly id: number }
  /** Fails a request with an indefinite error, because the peer may still execute a retransmission. */
  GiveUp: { readonly id: number; readonly text: string }
}>
export const Action = Data.taggedEnum<Action>()

type Transition = readonly [State, ReadonlyArray<Action>]

/** How long a request waits for a trusted peer before it is late. */
const lateAfterMillis = 500

export const step = (state: State, event: Event, nowMillis: number): Transition => {
  switch (event._tag) {
    case "Began":
      return onBegan(state, event.id, nowMillis)
    case "Failed":
      return onFailed(state, event.id, event.error)
    case "Ended":
      return [without(state, event.id), []]
    case "TimerFired":
      return state.peer === "Trusted" ? onTimer(state, nowMillis) : [state, []]
    case "PingOverdue":
      return state.peer === "Suspected" ? becomeSilent(state) : [state, []]
    case "Alive":
      return state.peer === "Suspected" || state.peer === "Silent" ? trustAgain(state) : [state, []]
  }
}

const onBegan = (state: State, id: number, nowMillis: number): Transition => {
  if (state.peer === "Silent") {
    return [state, [Action.UseStore({ id })]]
  }
  const waiting = HashMap.set(state.waiting, id, { since: nowMillis })
  return state.peer === "Idle" ? trust(waiting, lateAfterMillis) : [{ ...state, waiting }, []]
}

/** A peer that has lost the store fills its queue and refuses requests, as a busy peer does. A ping tells which. */
const onFailed = (state: State, id: number, { _tag, text }: RpcError): Transition => {
  const request = HashMap.get(state.waiting, id)
  if (Option.isNone(request)) {
    return [state, []]
  }
  if (_tag !== "TemporarilyUnavailable" && _tag !== "Timeout") {
    return [without(state, id), [Action.UseStore({ id })]]
  }
  const waiting = HashMap.set(state.waiting, id, { ...request.value, refusal: text })
  return state.peer === "Trusted" ? suspect(waiting) : [{ ...state, waiting }, []]
}

const onTimer = ({ waiting }: State, nowMillis: number): Transition => {
  if (HashMap.isEmpty(waiting)) {
    return [initial, []]
  }
  const lateAt = HashMap.reduce(waiting, Infinity, (oldest, { since }) => Math.min(oldest, since)) + lateAfterMillis
  return lateAt <= nowMillis ? suspect(waiting) : trust(waiting, Math.ceil(lateAt - nowMillis))
}

const becomeSilent = ({ waiting }: State): Transition => [
  { peer: "Silent", waiting: HashMap.empty() },
  inOrder(waiting).map(([id]) => Action.UseStore({ id }))
]

/** The peer was only busy. Its refused requests fail: repeating them would keep its queue full. */
const trustAgain = ({ waiting }: State): Transition => {
  const [state, actions] = trust(
    HashMap.filter(waiting, ({ refusal }) => refusal === undefined),
    lateAfterMillis
  )
  const refused = inOrder(waiting).flatMap(([id, { refusal: text }]) =>
    text === undefined ? [] : [Action.GiveUp({ id, text })]
  )
  return [state, [...actions, ...refused]]
}

const trust = (waiting: State["waiting"], afterMillis: number): Transition => [
  { peer: "Trusted", waiting },
  [Action.SetTimer({ afterMillis })]
]

const suspect = (waiting: State["waiting"]): Transition => [{ peer: "Suspected", waiting }, [Action.Ping()]]

const without = (state: State, id: number): State => ({ ...state, waiting: HashMap.remove(state.waiting, id) })

const inOrder = (waiting: State["waiting"]): ReadonlyArray<readonly [number, Waiting]> =>
  HashMap.toEntries(waiting).toSorted(([one], [other]) => one - other)
