/**
 * The timers as `Raft.StepOfServer` shows them: each fires once, after a delay that the step computes. The server in
 * `src` computes no delay, and its timers recur until they are stopped.
 */
import type * as Inner from "../../raft/RaftEvent.ts"
import type { PublicServer } from "./PublicServer.ts"

/** An event, as far as it concerns the timers. `chance` is a random number from 0 to 1. */
type Event =
  | { readonly _tag: "Started"; readonly chance: number; readonly isNew: boolean }
  | { readonly _tag: "TimerFired"; readonly timer: Inner.Timer; readonly chance: number }
  | { readonly _tag: Exclude<Inner.Event["_tag"], "Started" | "TimerFired"> }

export type Action =
  | Exclude<Inner.Action, { _tag: "StartTimer" }>
  | { readonly _tag: "Arm"; readonly timer: Inner.Timer; readonly millis: number }

/** Takes a step of the server in `src`, and arms the timers that the step starts or leaves running. */
export const around = (
  server: PublicServer,
  event: Event,
  now: number,
  step: () => ReadonlyArray<Inner.Action>
): ReadonlyArray<Action> => {
  const fired = event._tag === "TimerFired" && server.armed.has(event.timer) ? event.timer : undefined
  if (fired === "election" && server.electionAt > now) {
    return [arm("election", server.electionAt - now)]
  }
  if ("chance" in event && (event._tag === "Started" || fired === "election")) {
    server.electionTimeout = server.settings.electionMillis * (1 + event.chance)
  }
  const isElectionPending = server.armed.has("election") && fired !== "election"

  const start = (timer: Inner.Timer): ReadonlyArray<Action> => {
    if (timer !== "election") {
      return [arm(timer, server.settings[`${timer}Millis`])]
    }
    const isFirst = event._tag === "Started" && event.isNew && server.self === 0
    const millis = isFirst ? firstElectionMillis : server.electionTimeout
    server.electionAt = now + millis
    // A pending timer finds the later time when it fires.
    return isElectionPending ? [] : [arm(timer, millis)]
  }

  const actions = step().flatMap((action) => (action._tag === "StartTimer" ? start(action.timer) : [action]))
  const isArmedAgain = actions.some((action) => action._tag === "Arm" && action.timer === fired)
  return fired !== undefined && server.armed.has(fired) && !isArmedAgain ? [...actions, ...start(fired)] : actions
}

/** A new cluster has no leader to wait for, so its first node waits only until the others have started. */
const firstElectionMillis = 20

/** In whole milliseconds, because a timer that fired a fraction too early would be armed again without a delay. */
const arm = (timer: Inner.Timer, millis: number): Action => ({ _tag: "Arm", timer, millis: Math.ceil(millis) })
