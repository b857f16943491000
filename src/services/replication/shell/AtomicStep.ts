/**
 * Takes a step of the replica, applies it to the application, and records it in the journal, all in one synchronous
 * call. No other fiber comes between these three, so the replica's counts, the application's state and the journal
 * always describe the same items. `Shell` performs the actions that remain.
 *
 * If one of the three throws, the state may be inconsistent. No further step is then taken, and each returns `Stop`.
 */
import { Option } from "effect"
import type { Written } from "../../codec/JsonCodec.ts"
import type { TemporarilyUnavailable } from "../../../protocol/RpcError.ts"
import { ownLog } from "../replica/Common.ts"
import { nameOf } from "../replica/Logs.ts"
import * as Push from "../replica/Push.ts"
import * as Replica from "../replica/Replica.ts"
import type { Action as ReplicaAction, Event, Of } from "../replica/ReplicaEvent.ts"
import type { Options, Origin } from "../ReplicationOptions.ts"
import type { Application } from "./Application.ts"
import type { ReplicaJournal } from "./ReplicaJournal.ts"
import * as Writes from "../../Writes.ts"

export interface AtomicStep<A> {
  /** The log to which this node currently appends. */
  origin(): Origin
  /** Takes the first step, with the state that the journal has recovered. */
  start(): Actions
  handle(event: Event): Actions
  /** Runs `decide`, and appends the item that it returns. If it throws or the item is invalid, the node goes on. */
  appendIf<B>(decide: Decide<A, B>, orElse?: OrElse<B>): readonly [B, Actions]
  /** Returns the defect if a step has thrown. */
  stopped(): Stop | undefined
}

export type Decide<A, B> = (origin: Origin) => readonly [B, Option.Option<A>]
/** Gives the result in place of `Decide` if the journal has no room for the item, which is then not appended. */
export type OrElse<B> = (refusal: TemporarilyUnavailable) => B

export type Action = ReplicaAction | Stop
type Actions = ReadonlyArray<Action>
type Stop = { readonly _tag: "Stop"; readonly defect: unknown }

export const make = <A>(
  { appended, atFlush }: Pick<Options<A>, "appended" | "atFlush">,
  replica: Replica.Replica,
  application: Application<A>,
  journal: ReplicaJournal,
  now: () => number
): AtomicStep<A> => {
  /** Set once a step has thrown. It is not a `Ref`, because it changes synchronously within a step. */
  let stop: Stop | undefined

  const guarded = (run: () => Actions): Actions => {
    try {
      return stop === undefined ? run() : [stop]
    } catch (defect) {
      stop = { _tag: "Stop", defect }
      return [stop]
    }
  }

  const origin = () => application.originOf(nameOf(ownLog(replica)))

  const advance = (event: Event): Actions => {
    const actions = Replica.step(replica, event, now())
    const warnings = actions.flatMap(application.apply)
    journal.record(event, actions)
    return warnings.length === 0 ? actions : [...actions, ...warnings]
  }

  /** The application receives its item as it is read back, so that it applies the same item as its peers. */
  const append = ({ json, value }: Written<A>, isFlushing: boolean): Actions => {
    appended?.(value, origin())
    return advance({ _tag: "Appended", item: json, isFlushing })
  }

  /** Whether a flush needs an `atFlush` item: if the application wants one, or to carry a changed view to all nodes. */
  const wantsItem = () => Push.hasNewView(replica) || atFlush?.isWanted(origin())
  const appendAtFlush = (item: A) => append(application.write(item), true)

  const handle = (event: Event): Actions =>
    guarded(() => {
      if (atFlush === undefined) {
        return advance(event)
      }
      const isFlush = event._tag === "TimerFired" && event.timer._tag === "flush"
      return [
        ...(isFlush && wantsItem() ? appendAtFlush(atFlush.make(origin())) : []),
        ...advance(event),
        ...(!replica.timers.has("flush") && wantsItem() ? advance({ _tag: "FlushWanted" }) : [])
      ]
    })

  const handleScreened = (event: Of<"Received">): Actions =>
    guarded(() => {
      const [message, warnings] = application.screen(event.src, event.message)
      return [...warnings, ...handle({ ...event, message })]
    })

  return {
    origin,
    handle: (event) => (application.isStrict && event._tag === "Received" ? handleScreened(event) : handle(event)),
    stopped: () => stop,

    start: () => {
      const { recovered } = journal
      if (recovered === undefined) {
        return handle({ _tag: "Started", includes: [], runs: [] })
      }
      const { elements, ...logs } = recovered
      return [...application.apply({ _tag: "Merge", elements }), ...handle({ _tag: "Started", ...logs })]
    },

    appendIf: (decide, orElse) => {
      const [result, item] = decide(origin())
      if (Option.isNone(item)) {
        return [result, []]
      }
      const written = application.write(item.value)
      const refusal = orElse && journal.refusalUnsafe(written.json)
      if (orElse && refusal) {
        return [orElse(refusal), []]
      }
      Writes.beginUnsafe()
      return [result, guarded(() => append(written, false))]
    }
  }
}
