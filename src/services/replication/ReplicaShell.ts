/**
 * The shell of a replica: it owns the state machine in `Step`, and connects it to the clock, the network, the disk and
 * the application. An event is handled in two phases:
 *
 * 1. Synchronously, so no other fiber comes between: the step, the application's callbacks and the journal. Therefore
 *    the replica's counts, the application's state and the journal always describe the same items.
 * 2. As an Effect: timers, wake-ups and, last, messages. Only sending a message can wait or be interrupted, and the
 *    protocol survives a lost message.
 *
 * The fiber that brings an event runs both phases. With a fiber of its own and a queue, as Raft has in `Machine`, a
 * transaction of 6c took almost twice the CPU time.
 *
 * If phase 1 throws, the state may be anything. The shell then takes no further step, and stops the node.
 */
import { Clock, Deferred, Effect, MutableRef, Option, Random, type Schema, type Scope } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import { Durability, durably } from "../storage/Durability.ts"
import * as Incarnation from "../shared/Incarnation.ts"
import { haltOnDefect } from "../shared/Halt.ts"
import { Node } from "../Node.ts"
import type { Storage } from "../storage/Storage.ts"
import type { StorageError } from "../storage/StorageError.ts"
import { logged, type Timers } from "../Timers.ts"
import * as Application from "./Application.ts"
import * as Flush from "./Flush.ts"
import * as Gossip from "./Gossip.ts"
import * as HighWaterMark from "./HighWaterMark.ts"
import * as RepairPolicy from "./RepairPolicy.ts"
import * as Replica from "./Replica.ts"
import * as ReplicaJournal from "./ReplicaJournal.ts"
import * as ReplicaLogs from "./ReplicaLogs.ts"
import * as ReplicaTimers from "./ReplicaTimers.ts"
import type { Options, Origin } from "./ReplicationOptions.ts"
import * as StateTransfer from "./StateTransfer.ts"
import { step } from "./Step.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

export interface ReplicaShell<A> {
  /** For reading only. */
  readonly replica: Replica.Replica
  /** The log to which this node appends at present. */
  origin(): Origin
  dispatch(event: Replica.Event): Effect.Effect<void>
  /** Runs `decide` and appends its item in the same phase 1. If `decide` throws, only the caller dies. */
  appendIf<B>(decide: (origin: Origin) => readonly [B, Option.Option<A>]): Effect.Effect<B>
  /** How many of this node's items a peer has. */
  readonly confirmed: HighWaterMark.HighWaterMark
  readonly caughtUp: Deferred.Deferred<void>
  /** Whether the disk keeps up, see `Backpressure`. While it does not, the shell drops the messages of peers. */
  hasRoomUnsafe(): boolean
  /** Completes once every step so far is on the disk, if the node has a journal. */
  readonly sync: Effect.Effect<void, StorageError>
}

/** Starts a replica, which runs until the scope closes. */
export const make = Effect.fnUntraced(function* <A, S>(
  options: Options<A, S>
): Effect.fn.Return<ReplicaShell<A>, StorageError, Node | Storage | Timers | Scope.Scope> {
  const { appended, atFlush, name, repair = RepairPolicy.standard } = options
  const node = yield* Node
  const clock = yield* Clock.Clock
  const scope = yield* Effect.scope
  const context = yield* Effect.context()
  const durability = yield* Durability
  const limits = yield* NodeLimits
  const now = () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const settings: Replica.Settings = {
    nodeIds: node.nodeIds,
    self: node.id,
    topology: options.topology,
    limits,
    maxItems: options.repair?.maxItems ?? limits.gossipItems,
    hasSnapshots: options.snapshots !== undefined,
    wantsConfirmation: durability === "replicated"
  }
  const replica = Replica.make(settings, yield* Incarnation.make, yield* Random.nextInt, now())
  const application = Application.make(options, node.nodeIds)
  const journal = durability === "synced" ? yield* ReplicaJournal.open(name, replica, application) : ReplicaJournal.none
  const origin = () => application.originOf(ReplicaLogs.nameOf(Replica.ownLog(replica)))

  // Phase 1.

  const stopped = MutableRef.make<Stop | undefined>(undefined)
  const guarded = (run: () => ReadonlyArray<Replica.Action>): ReadonlyArray<Replica.Action | Stop> => {
    try {
      return stopped.current === undefined ? run() : [stopped.current]
    } catch (defect) {
      return [MutableRef.setAndGet(stopped, { _tag: "Stop", defect })!]
    }
  }

  const advance = (event: Replica.Event): ReadonlyArray<Replica.Action> => {
    const actions = step(replica, event, now())
    const warnings = actions.flatMap(application.apply)
    journal.record(event, actions)
    return warnings.length === 0 ? actions : [...actions, ...warnings]
  }

  const append = (item: A, json: Schema.Json, isFlushing: boolean): ReadonlyArray<Replica.Action> => {
    appended?.(item, origin())
    return advance({ _tag: "Appended", item: json, isFlushing })
  }

  /** After a change of the view, an item of `atFlush` brings the view to all nodes. */
  const wantsItemAtFlush = () => atFlush !== undefined && (Replica.hasNewView(replica) || atFlush.isWanted(origin()))
  const appendAtFlush = (item: A) => append(item, application.encode(item), true)

  const handle = (event: Replica.Event): ReadonlyArray<Replica.Action | Stop> =>
    guarded(() => {
      const isFlush = event._tag === "TimerFired" && event.timer === "flush"
      return [
        ...(isFlush && wantsItemAtFlush() ? appendAtFlush(atFlush!.make(origin())) : []),
        ...advance(event),
        ...(!replica.armed.has("flush") && wantsItemAtFlush() ? advance({ _tag: "FlushWanted" }) : [])
      ]
    })

  // Phase 2.

  const annotated = Effect.annotateLogs({ component: "Replication", log: name })
  const confirmed = yield* HighWaterMark.make
  const caughtUp = yield* Deferred.make<void>()
  const gossip = Gossip.gossip(name)
  const hasOutputCommit = options.outputCommit === true && durability === "synced"
  /** Completes once peers may see this node's items. */
  const released: Effect.Effect<void, RpcError> = Effect.andThen(
    Effect.suspend(() => (stopped.current === undefined ? Effect.void : Effect.die(stopped.current.defect))),
    hasOutputCommit ? (yield* durably(durability))(journal.sync) : Effect.void
  )

  const send = ({ message, to }: Send): Effect.Effect<void> => node.send(gossip, to, message)
  /** If the disk fails, the messages are lost. */
  const sendAll = (messages: ReadonlyArray<Send>): Effect.Effect<unknown> => {
    // No later offer may overtake the items before an offer, so their messages do not wait for stdout one by one.
    const concurrency = messages.some(({ message }) => message.offer !== undefined) ? "unbounded" : 1
    const sending = Effect.forEach(messages, send, { concurrency, discard: true })
    return hasOutputCommit
      ? Effect.when(sending, Effect.isSuccess(released)).pipe(logged("a message"), annotated, Effect.forkIn(scope))
      : sending
  }

  const perform = (action: Exclude<Replica.Action, { _tag: "Send" | "Flush" }> | Stop): Effect.Effect<unknown> => {
    switch (action._tag) {
      case "Arm":
        return timers.arm(action)
      case "Confirmed":
        return confirmed.raise(action.count)
      case "CaughtUp":
        return Deferred.succeed(caughtUp, undefined)
      case "FetchSnapshot":
        return annotated(fetchSnapshot(action.from))
      case "Settled":
        return annotated(warnOfClocks(action.present.map(application.originOf)))
      case "Log":
        return annotated(Effect.logWithLevel(action.level)(action.text, ...(action.details ?? [])))
      case "Stop":
        return Effect.die(action.defect).pipe(haltOnDefect, annotated, Effect.provideContext(context))
      case "Deliver":
      case "Merge":
        return Effect.void
    }
  }

  /** Performs all actions except for sending, and returns the messages to send. */
  const performAll = Effect.fnUntraced(function* (
    actions: ReadonlyArray<Replica.Action | Stop>
  ): Effect.fn.Return<ReadonlyArray<Send>> {
    const messages: Array<Send> = []
    for (const action of actions) {
      if (action._tag === "Send") {
        messages.push(action)
      } else if (action._tag !== "Flush") {
        yield* perform(action)
      } else if ((yield* timers.flush(action)) === "now") {
        messages.push(...(yield* performAll(handle({ _tag: "TimerFired", timer: "flush" }))))
      }
    }
    return messages
  })

  /** Runs `first` as phase 1, and then phase 2. */
  const run = <B>(first: () => readonly [B, ReadonlyArray<Replica.Action | Stop>]): Effect.Effect<B> =>
    Effect.uninterruptibleMask((restore) => {
      const [result, actions] = first()
      return actions.length === 0
        ? Effect.succeed(result)
        : Effect.flatMap(performAll(actions), (messages) =>
            messages.length === 0 ? Effect.succeed(result) : Effect.as(restore(sendAll(messages)), result)
          )
    })

  const dispatch = (event: Replica.Event): Effect.Effect<void> => run(() => [undefined, handle(event)])

  const appendIf: ReplicaShell<A>["appendIf"] = (decide) =>
    run(() => {
      const [result, item] = decide(origin())
      if (Option.isNone(item)) {
        return [result, []]
      }
      const json = application.encode(item.value)
      return [result, guarded(() => append(item.value, json, false))]
    })

  const timers: ReplicaTimers.ReplicaTimers = yield* ReplicaTimers.make(
    settings.wantsConfirmation ? Flush.promptly(options.flush) : options.flush,
    settings.wantsConfirmation ? RepairPolicy.promptly(repair) : repair,
    (timer) => dispatch({ _tag: "TimerFired", timer })
  )
  const fetchSnapshot: StateTransfer.Fetch = yield* StateTransfer.make({
    name,
    replica,
    application,
    released,
    dispatch
  })

  const { hasRoomUnsafe, recovered, sync } = journal
  if (recovered !== undefined) {
    application.merge(recovered.elements)
    yield* hasOutputCommit ? Deferred.succeed(caughtUp, undefined) : Effect.void
  }
  // The replica takes its first step before any message, but can receive the replies to the messages of that step.
  const started = handle({ _tag: "Started", includes: recovered?.includes ?? [], runs: recovered?.runs ?? [] })
  yield* node.receive(gossip, (message, { src }) =>
    hasRoomUnsafe() ? dispatch({ _tag: "Received", src, message }) : Effect.void
  )
  yield* run(() => [undefined, started])

  return { replica, origin, dispatch, appendIf, confirmed, caughtUp, hasRoomUnsafe, sync }
})

type Send = Extract<Replica.Action, { _tag: "Send" }>

/** Phase 1 has thrown. */
interface Stop {
  readonly _tag: "Stop"
  readonly defect: unknown
}

/** Items are delivered whatever the clocks show, but an application that derives times from incarnations may suffer. */
const warnOfClocks = Effect.fnUntraced(function* (present: ReadonlyArray<Origin>) {
  const now = yield* Clock.currentTimeMillis
  for (const { incarnation, node } of present) {
    const hours = Math.floor((Incarnation.startedAt(incarnation) - now) / 3_600_000)
    if (hours > 0) {
      yield* Effect.logWarning(`${node} started ${hours} h in the future: its clock was wrong, or this node's is`)
    }
  }
})
