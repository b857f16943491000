/**
 * The shell of a state machine: one fiber owns the state, takes events from a bounded queue, and performs their
 * actions. The events of one turn of the scheduler form a batch, which one step handles, so they can share their work.
 *
 * No other fiber reaches the state, so `step` may change it in place, and a caller that is interrupted cannot leave a
 * step half performed. A defect stops the node, because the state may then be inconsistent.
 */
import { Effect, Queue, type Schedule, type Scope } from "effect"
import { nowMillis } from "../Time.ts"
import { haltOnDefect } from "../shared/Halt.ts"
import type { Timers } from "../Timers.ts"
import * as MachineTimers from "./MachineTimers.ts"

export interface Machine<Event> {
  /** Handles events in order until it is interrupted or dies, after which events are dropped. Run it only once. */
  run<State, Action>(definition: Definition<State, Event, Action>): Effect.Effect<never>
  /** Queues an event, and waits while the queue is full. Use it only where the number of waiting senders is bounded. */
  send(event: Event): Effect.Effect<void>
  /**
   * Queues an event without waiting. Returns false if the queue is full, or the machine has stopped. A full batch wakes
   * an idle machine at once, so a burst of input does not fill the queue before the machine has run.
   */
  offerUnsafe(event: Event): boolean
  /** Queues an event after each delay of a schedule. Replaces a running timer of the same name. */
  startTimer(name: string, schedule: Schedule.Schedule<unknown>, event: Event): Effect.Effect<void>
  /** Stops a timer. An event that the timer has already queued is still handled. */
  stopTimer(name: string): Effect.Effect<void>
}

export interface Definition<State, Event, Action> {
  readonly state: State
  /** Applies a batch of events synchronously and deterministically. `now` is in milliseconds, and never decreases. */
  readonly step: (state: State, events: ReadonlyArray<Event>, now: number) => ReadonlyArray<Action>
  /** Performs an action without waiting, which would block steps. An event that it returns is handled at once. */
  readonly perform: (action: Action) => Effect.Effect<Event | void>
  /** Runs once a batch of the queue has been handled, with all of its actions. */
  readonly onHandled?: Effect.Effect<unknown>
}

export interface Options<Event> {
  /** The maximum number of events in the queue. */
  readonly capacity: number
  /** The maximum number of events in a batch. */
  readonly maxBatch: number
  /** Whether an offered event gains nothing from a batch, and so wakes an idle machine at once. */
  readonly isUrgent: (event: Event) => boolean
}

/** Makes a machine. Closing the scope stops its timers. */
export const make = Effect.fnUntraced(function* <Event>({
  capacity,
  isUrgent,
  maxBatch
}: Options<Event>): Effect.fn.Return<Machine<Event>, never, Timers | Scope.Scope> {
  const events = yield* Queue.bounded<Event>(capacity)
  const timers = yield* MachineTimers.make
  const send = (event: Event) => Effect.asVoid(Queue.offer(events, event))

  return {
    run: ({ onHandled, perform, state, step }) => {
      const handle: (batch: ReadonlyArray<Event>) => Effect.Effect<void> = Effect.fnUntraced(function* (batch) {
        for (const action of step(state, batch, yield* nowMillis)) {
          const result = yield* perform(action)
          if (result !== undefined) {
            yield* handle([result])
          }
        }
      })
      const next = Effect.flatMap(Queue.takeBetween(events, 1, maxBatch), handle)
      return Effect.forever(onHandled === undefined ? next : Effect.andThen(next, onHandled), {
        disableYield: true
      }).pipe(Effect.ensuring(Effect.andThen(Queue.shutdown(events), timers.stopAll)), haltOnDefect)
    },
    send,
    offerUnsafe: (event) => {
      const isQueued = Queue.offerUnsafe(events, event)
      if (isUrgent(event) || Queue.sizeUnsafe(events) >= Math.min(maxBatch, capacity)) {
        Queue.flushUnsafe(events)
      }
      return isQueued
    },
    startTimer: (name, schedule, event) => timers.start(name, schedule, send(event)),
    stopTimer: timers.stop
  }
})
