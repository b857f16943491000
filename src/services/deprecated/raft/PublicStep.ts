/** Translates between the events and actions of `Raft.StepOfServer` and those of the Raft server in `src`. */
import { Duration } from "effect"
import type { NodeId } from "../../../protocol/NodeId.ts"
import * as Persistent from "../../raft/Persistent.ts"
import type * as Inner from "../../raft/RaftEvent.ts"
import type { Position } from "../../raft/RaftLog.ts"
import type { Of, RaftMessage, ReadAnswer } from "../../raft/RaftMessage.ts"
import { step as innerStep } from "../../raft/Server.ts"
import type { Server } from "../../raft/ServerState.ts"
import type { Timing } from "../../raft/Timing.ts"
import * as PublicDelays from "./PublicDelays.ts"
import { innerSnapshot, type PublicServer, publicServer, publicSnapshot, type Snapshot } from "./PublicServer.ts"

export type Step = (server: PublicServer & Output, event: Event, now: number) => ReadonlyArray<Action>

interface Output {
  /** The actions of the current step. */
  actions: Array<Action>
}

type Event =
  | Extract<Inner.Event, { _tag: "Synced" | "SnapshotTaken" | "Submitted" | "GivenUp" }>
  | { readonly _tag: "Started"; readonly chance: number; readonly isNew: boolean }
  | { readonly _tag: "Received"; readonly from: NodeId; readonly message: Message }
  | { readonly _tag: "TimerFired"; readonly timer: Inner.Timer; readonly chance: number }
  | { readonly _tag: "ReadWanted"; readonly upTo: number }

type Action =
  | Extract<Inner.Action, { _tag: "Sync" | "Apply" | "Restore" | "TakeSnapshot" | "Log" }>
  | { readonly _tag: "Send"; readonly to: NodeId; readonly message: Message; readonly afterSync: boolean }
  | { readonly _tag: "Store"; readonly change: Change }
  | { readonly _tag: "Compact" }
  | { readonly _tag: "Unknown"; readonly number: number }
  | { readonly _tag: "Readable"; readonly upTo: number }
  | { readonly _tag: "Arm"; readonly timer: Inner.Timer; readonly millis: number }

type Message =
  | Exclude<RaftMessage, { _tag: "InstallSnapshot" | "Committed" } | HiddenMessage>
  | (Omit<Of<"InstallSnapshot">, "snapshot"> & { readonly snapshot: Snapshot })
  | { readonly _tag: "Committed"; readonly place: Position; readonly answer?: ReadAnswer }

/** The messages that have no public form. They pass between servers without the program's step. */
type HiddenMessage = Of<"Inquire" | "Missing">

const isHidden = (message: RaftMessage): message is HiddenMessage =>
  message._tag === "Inquire" || message._tag === "Missing"

type Change =
  | Exclude<Persistent.Change, { snapshot: unknown }>
  | { readonly nodeIds: ReadonlyArray<NodeId>; readonly snapshot: Snapshot; readonly base: Position }

/** The step of the server in `src`. */
export const standard: Step = (view, event, now) => {
  const adapter = adapters.get(view)
  if (adapter === undefined) {
    throw new Error("The default step requires the server that Raft has passed to your step, not a copy")
  }
  const actions = PublicDelays.around(view, event, now, () => innerStep(adapter.server, innerEvent(event), now))
  return (view.actions = actions.flatMap((action) => publicActions(adapter, action)))
}

/** What a step needs from the shell that runs it. */
export interface Shell {
  readonly timing: Timing
  /** Draws a random number from 0 to 1. */
  readonly chance: () => number
  /** Sets the delay that a timer has when it is started next. */
  readonly setDelay: (timer: Inner.Timer, millis: number) => void
}

/** Turns a program's step into the step of one server in `src`. */
export const adapt = (step: Step, shell: Shell): typeof innerStep => {
  let known: Adapter | undefined
  return (server, event, now) => {
    const adapter = (known ??= makeAdapter(server, shell, now))
    const shown = publicEvent(adapter, event)
    if (shown === undefined) {
      return innerStep(server, event, now)
    }
    const actions = step(adapter.view, shown, now)
    // A timer that was started again after its stop keeps running.
    const hidden = adapter.hidden.splice(0).filter((one) => one._tag !== "StopTimer" || !server.timers.has(one.timer))
    return [...actions.flatMap((action) => innerActions(adapter, action)), ...hidden]
  }
}

interface Adapter {
  readonly server: Server
  readonly shell: Shell
  readonly view: PublicServer & Output
  /** The actions of the current step that have no public form. */
  readonly hidden: Array<Inner.Action>
  /** The inner form of each public action that the program may pass on unchanged. */
  readonly originals: WeakMap<Action, Inner.Action>
  /** The last read that the shell was told to answer. */
  lastRead: number
}

const adapters = new WeakMap<PublicServer, Adapter>()

const makeAdapter = (server: Server, shell: Shell, now: number): Adapter => {
  const delays = {
    heartbeatMillis: Duration.toMillis(shell.timing.heartbeat),
    retryMillis: Duration.toMillis(shell.timing.retry),
    electionAt: now,
    electionTimeout: server.settings.electionMillis
  }
  const view = publicServer<Output>(server, delays, { actions: [] })
  const adapter: Adapter = { server, shell, view, hidden: [], originals: new WeakMap(), lastRead: 0 }
  adapters.set(view, adapter)
  return adapter
}

/** Undefined for an event that has no public form. */
const publicEvent = ({ server, shell }: Adapter, event: Inner.Event): Event | undefined => {
  switch (event._tag) {
    case "Started":
      return { ...event, chance: shell.chance(), isNew: server.term === 0 }
    case "Received":
      return isHidden(event.message) ? undefined : { ...event, message: publicMessage(event.message) }
    case "CheckpointFailed":
      return undefined
    case "TimerFired":
      return { ...event, chance: shell.chance() }
    case "ReadWanted":
      return { _tag: "ReadWanted", upTo: event.number }
    default:
      return event
  }
}

const innerEvent = (event: Event): Inner.Event => {
  switch (event._tag) {
    case "Received":
      return { ...event, message: innerMessage(event.message) }
    case "ReadWanted":
      return { _tag: "ReadWanted", number: event.upTo }
    default:
      return event
  }
}

const publicActions = ({ hidden, originals }: Adapter, action: PublicDelays.Action): ReadonlyArray<Action> => {
  switch (action._tag) {
    case "Send":
      if (isHidden(action.message)) {
        hidden.push(action)
        return []
      }
      return [{ ...action, message: publicMessage(action.message) }]
    case "Store": {
      const { change } = action
      return [
        { ...action, change: "snapshot" in change ? { ...change, snapshot: publicSnapshot(change.snapshot) } : change }
      ]
    }
    case "Checkpoint": {
      const compact: Action = { _tag: "Compact" }
      originals.set(compact, action)
      return [compact]
    }
    case "Readable":
      return [{ _tag: "Readable", upTo: action.last }]
    case "Fail":
    case "StopTimer":
      if (action._tag === "Fail" && action.reason === "result lost") {
        return [{ _tag: "Unknown", number: action.number }]
      }
      hidden.push(action)
      return []
    default:
      return [action]
  }
}

const innerActions = (adapter: Adapter, action: Action): ReadonlyArray<Inner.Action> => {
  const { lastRead, originals, server, shell } = adapter
  const original = originals.get(action)
  switch (action._tag) {
    case "Send":
      return [{ ...action, message: innerMessage(action.message) }]
    case "Store": {
      const { change } = action
      return [
        { ...action, change: "snapshot" in change ? { ...change, snapshot: innerSnapshot(change.snapshot) } : change }
      ]
    }
    case "Compact":
      return [original ?? { _tag: "Checkpoint", changes: Persistent.toChanges(server, server.settings.nodeIds) }]
    case "Unknown":
      return [{ _tag: "Fail", number: action.number, reason: "result lost" }]
    case "Readable":
      adapter.lastRead = Math.max(lastRead, action.upTo)
      return action.upTo > lastRead ? [{ _tag: "Readable", first: lastRead + 1, last: action.upTo }] : []
    case "Arm":
      shell.setDelay(action.timer, action.millis)
      return [{ _tag: "StartTimer", timer: action.timer, isEager: false }]
    default:
      return [action]
  }
}

const publicMessage = (message: Exclude<RaftMessage, HiddenMessage>): Message => {
  if (message._tag === "Committed") {
    const { commit, ...rest } = message
    return { ...rest, place: commit }
  }
  return message._tag === "InstallSnapshot" ? { ...message, snapshot: publicSnapshot(message.snapshot) } : message
}

const innerMessage = (message: Message): RaftMessage => {
  if (message._tag === "Committed") {
    const { place, ...rest } = message
    return { ...rest, commit: place }
  }
  return message._tag === "InstallSnapshot" ? { ...message, snapshot: innerSnapshot(message.snapshot) } : message
}
