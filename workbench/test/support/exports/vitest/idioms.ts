/** Programs whose result is fixed in Effect's own order, however much work their caller has done, with that result. */
import { Deferred, Effect, Fiber, PubSub, Queue, Ref, Scheduler, type Scope, Stream, SubscriptionRef } from "effect"
import { EventEmitter } from "node:events"

const now = { startImmediately: true } as const

type Idioms = Record<string, readonly [program: Effect.Effect<unknown, unknown, Scope.Scope>, result: unknown]>

/**
 * These hold in every order. Most rely on Effect's promise that a fiber
 * started with `startImmediately` or `runFork` runs until it suspends.
 */
export const promised: Idioms = {
  "subscribe with startImmediately, then publish": [
    Effect.gen(function* () {
      const hub = yield* PubSub.unbounded<number>()
      const reader = yield* Stream.fromPubSub(hub).pipe(Stream.take(1), Stream.runCollect, Effect.forkChild(now))
      yield* PubSub.publish(hub, 1)
      yield* Effect.sleep("1 milli")
      yield* PubSub.publish(hub, 2)
      return yield* Fiber.join(reader)
    }),
    [1]
  ],
  "SubscriptionRef.changes with startImmediately": [
    Effect.gen(function* () {
      const ref = yield* SubscriptionRef.make(0)
      const reader = yield* SubscriptionRef.changes(ref).pipe(Stream.take(1), Stream.runCollect, Effect.forkChild(now))
      yield* SubscriptionRef.set(ref, 1)
      return yield* Fiber.join(reader)
    }),
    [0]
  ],
  "Stream.callback has registered its listener once toPull returns": [
    Effect.gen(function* () {
      const emitter = new EventEmitter()
      const stream = Stream.callback<number>((queue) =>
        Effect.acquireRelease(
          Effect.sync(() => emitter.on("n", (n) => Queue.offerUnsafe(queue, n))),
          () => Effect.sync(() => emitter.removeAllListeners())
        )
      )
      yield* Stream.toPull(stream)
      return emitter.listenerCount("n")
    }),
    1
  ],
  "a finalizer runs after startImmediately and interrupt": [
    Effect.gen(function* () {
      let released = false
      const fiber = yield* Effect.never.pipe(
        Effect.onInterrupt(() =>
          Effect.sync(() => {
            released = true
          })
        ),
        Effect.withSpan("worker"),
        Effect.forkChild(now)
      )
      yield* Fiber.interrupt(fiber)
      return released
    }),
    true
  ],
  "forkScoped, forkDetach and runFork run a fiber before they return": [
    Effect.gen(function* () {
      const count = yield* Ref.make(0)
      const increment = Effect.replicateEffect(
        Ref.update(count, (n) => n + 1),
        10
      )
      const starts = [
        Effect.forkScoped(increment, now),
        Effect.forkDetach(increment, now),
        Effect.map(Effect.service(Scheduler.Scheduler), (scheduler) => Effect.runFork(increment, { scheduler }))
      ]
      return yield* Effect.forEach(starts, (start) => Effect.map(start, () => Ref.getUnsafe(count)))
    }),
    [10, 20, 30]
  ],
  "runFork from a callback keeps the order of events": [
    Effect.gen(function* () {
      const queue = yield* Queue.unbounded<number>()
      const run = Effect.runForkWith(yield* Effect.context<never>())
      const onEvent = Effect.fn("onEvent")(function* (n: number) {
        yield* Queue.offer(queue, n)
      })
      yield* Effect.sync(() => [1, 2, 3].forEach((n) => run(onEvent(n))))
      return [yield* Queue.take(queue), yield* Queue.take(queue), yield* Queue.take(queue)]
    }),
    [1, 2, 3]
  ],
  "timeout 0 of a finished Deferred succeeds": [
    Effect.gen(function* () {
      const done = yield* Deferred.make<number>()
      yield* Deferred.succeed(done, 1)
      return (yield* Effect.timeoutOption(
        Effect.gen(function* () {
          return yield* Deferred.await(done)
        }),
        0
      ))._tag
    }),
    "Some"
  ]
}

/** These rely on the first turn of a fiber of which Effect promises nothing. */
export const unpromised: Idioms = {
  "race of two ready effects takes the first": [
    Effect.gen(function* () {
      const cache = yield* Ref.make("cache")
      return yield* Effect.race(
        Effect.map(Ref.get(cache), (x) => x),
        Effect.sync(() => "origin")
      )
    }),
    "cache"
  ]
}
