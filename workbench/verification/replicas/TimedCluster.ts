/**
 * Replicas as bare steps, with their real schedules in simulated time. There are no fibers and no JSON, so a minute of
 * a small cluster takes a few milliseconds. A node loses everything when it crashes, as with `memory`.
 */
import { Clock, Duration, Effect, MutableRef, Option, Random } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as RepairPolicy from "../../../src/services/replication/RepairPolicy.ts"
import { included } from "../../../src/services/replication/replica/Logs.ts"
import * as Replica from "../../../src/services/replication/replica/Replica.ts"
import {
  type Event,
  nameOf,
  type Timer,
  type TimerName
} from "../../../src/services/replication/replica/ReplicaEvent.ts"
import * as Status from "../../../src/services/replication/replica/Status.ts"
import * as Flush from "../../../src/services/replication/Flush.ts"
import type { Mergeable } from "../../../src/services/replication/Replicated.ts"
import type { Options, Origin } from "../../../src/services/replication/ReplicationOptions.ts"
import * as Application from "../../../src/services/replication/shell/Application.ts"
import * as AtomicStep from "../../../src/services/replication/shell/AtomicStep.ts"
import * as ReplicaJournal from "../../../src/services/replication/shell/ReplicaJournal.ts"
import { delaysOf, type NextDelay } from "../../../src/services/replication/shell/ReplicaTimers.ts"
import { settingsOf } from "../../../src/services/replication/shell/Shell.ts"
import type { Topology } from "../../../src/services/replication/Topology.ts"
import * as Incarnation from "../../../src/services/shared/Incarnation.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

export interface TimedCluster<State, Item> {
  /** The nodes that are up. */
  readonly running: ReadonlyMap<NodeId, Running<State, Item>>
  /** Starts a node, whose clock is this far ahead. If the node is up, it crashes first. */
  start(id: NodeId, aheadMillis: number): void
  crash(id: NodeId): void
  pass(millis: number): void
  now(): number
}

/** A node from its start to its crash. */
export interface Running<State, Item> {
  readonly id: NodeId
  state(): State
  origin(): Origin
  /** The lowest incarnation that the node knows. */
  since(): Incarnation.Incarnation
  wallMillis(): number
  isCaughtUp(): boolean
  append(item: Item): void
}

export interface Setting<State, Item> {
  readonly nodeIds: ReadonlyArray<NodeId>
  readonly fold: Mergeable<State, Item, any>
  readonly topology: Topology
  readonly random: Random.Random
  /** The milliseconds that a message takes. Undefined if it is lost. */
  delayOf(src: NodeId, dest: NodeId): number | undefined
  /** Called after each step that has changed the state of a node. */
  onChange(node: Running<State, Item>): void
}

interface Node<State, Item> extends Running<State, Item> {
  dispatch(event: Event): void
  /** Sends a peer the whole state in one message. */
  serve(to: NodeId): void
}

export const make = <State, Item>(setting: Setting<State, Item>): TimedCluster<State, Item> => {
  const { delayOf, fold, nodeIds, onChange, random, topology } = setting
  const running = new Map<NodeId, Node<State, Item>>()
  const runSync = Effect.runSyncWith(Random.Random.context(random))
  /** The pending events, with the next one last. */
  const agenda: Array<{ readonly at: number; readonly run: () => void }> = []
  let now = 0

  const after = (millis: number, run: () => void): void => {
    const at = now + millis
    agenda.splice(agenda.findLastIndex((other) => other.at > at) + 1, 0, { at, run })
  }

  const send = (src: NodeId, dest: NodeId, arrive: (receiver: Node<State, Item>) => void): void => {
    const delay = delayOf(src, dest)
    return delay === undefined ? undefined : after(delay, () => running.has(dest) && arrive(running.get(dest)!))
  }

  const start = (id: NodeId, aheadMillis: number): void => {
    const state = MutableRef.make(fold.initial)
    let isCaughtUp = false
    const wallMillis = () => Math.floor(firstMillis + now + aheadMillis)
    const options = optionsOf(fold, topology, state)
    const settings = settingsOf(
      options,
      { id, nodeIds: nodeIds as [NodeId, ...Array<NodeId>] },
      "memory",
      defaultLimits
    )
    const incarnation = runSync(Effect.provideService(Incarnation.make, Clock.Clock, showing(wallMillis())))
    const replica = Replica.make(settings, incarnation, random.nextIntUnsafe(), now)
    const application = Application.make(options, nodeIds)
    const steps = AtomicStep.make(options, replica, application, ReplicaJournal.none, () => now)
    const schedules = new Map<TimerName, NextDelay<unknown>>()
    const alarms = new Map<TimerName, () => void>()

    const setAlarm = (timer: Timer, millis: number): void => {
      const fire = () => {
        if (running.get(id) === node && alarms.get(nameOf(timer)) === fire) {
          alarms.delete(nameOf(timer))
          node.dispatch({ _tag: "TimerFired", timer })
        }
      }
      alarms.set(nameOf(timer), fire)
      after(millis, fire)
    }

    const perform = (action: AtomicStep.Action): void => {
      switch (action._tag) {
        case "Send":
          return send(id, action.to, (peer) => peer.dispatch({ _tag: "Received", src: id, message: action.message }))
        case "FetchSnapshot":
          return send(id, action.from, (peer) => peer.serve(id))
        case "Flush":
          return alarms.has("flush") ? undefined : setAlarm({ _tag: "flush" }, flushMillis)
        case "StartTimer": {
          const { isRestart, timer } = action
          if (isRestart || !schedules.has(nameOf(timer))) {
            schedules.set(nameOf(timer), runSync(delaysOf(timer, RepairPolicy.standard)))
          }
          return setAlarm(timer, Duration.toMillis(runSync(schedules.get(nameOf(timer))!(now, undefined))))
        }
        case "CaughtUp":
          return void (isCaughtUp = true)
        case "Stop":
          throw action.defect
        default:
          return
      }
    }

    const step = (take: () => ReadonlyArray<AtomicStep.Action>): void => {
      const before = state.current
      take().forEach(perform)
      return state.current === before ? undefined : onChange(node)
    }

    const node: Node<State, Item> = {
      id,
      wallMillis,
      state: () => state.current,
      origin: steps.origin,
      since: Status.of(replica).since,
      isCaughtUp: () => isCaughtUp,
      append: (item) => step(() => steps.appendIf(() => [undefined, Option.some(item)])[1]),
      dispatch: (event) => step(() => steps.handle(event)),
      serve: (to) => {
        const snapshot = {
          from: steps.origin().incarnation,
          includes: included(replica.logs),
          elements: application.take()
        }
        send(id, to, (peer) => peer.dispatch({ _tag: "Fetched", src: id, ...snapshot }))
      }
    }
    running.set(id, node)
    step(steps.start)
    if (settings.awaitsSettling === true) {
      node.dispatch({ _tag: "CatchUpWanted" })
    }
  }

  return {
    running,
    start,
    crash: (id) => void running.delete(id),
    now: () => now,
    pass: (millis) => {
      const end = now + millis
      while ((agenda.at(-1)?.at ?? Infinity) <= end) {
        const { at, run } = agenda.pop()!
        now = at
        run()
      }
      now = end
    }
  }
}

/** Applies a fold to a state, as `Replicated.gossip` does. */
const optionsOf = <State, Item>(
  fold: Mergeable<State, Item, any>,
  topology: Topology,
  state: MutableRef.MutableRef<State>
): Options<Item, unknown> => {
  const { apply, atFlush, element, merge, retire, settle, snapshot } = fold
  const set = (next: State): void => void MutableRef.set(state, next)
  return {
    name: "values",
    item: fold.item,
    topology,
    flush: Flush.after(flushMillis),
    appended: (item, log) => set(apply(state.current, item, { ...log, isOwn: true })),
    deliver: (item, log) => set(apply(state.current, item, { ...log, isOwn: false })),
    snapshots: { element, take: () => snapshot(state.current), merge: (all) => set(merge(state.current, all)) },
    ...(retire && { retire: (log) => set(retire(state.current, log)) }),
    ...(settle && { settle: (logs) => set(settle(state.current, logs)) }),
    ...(atFlush && {
      atFlush: {
        isWanted: (log) => atFlush.isWanted(state.current, log),
        make: (log) => atFlush.make(state.current, log)
      }
    })
  }
}

/** A clock that only shows this time. */
const showing = (millis: number) => ({ currentTimeMillis: Effect.succeed(millis) }) as Clock.Clock

const firstMillis = Date.UTC(2026, 0, 1)

const flushMillis = 50
