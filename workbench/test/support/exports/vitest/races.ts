/** Programs with and without races, as tests for `it.simulated` and `glomers/fibers`. */
import { assert } from "@effect/vitest"
import { Deferred, Effect, Fiber, Queue, Ref, Semaphore } from "effect"
import { withdraw } from "../../../../../examples/wallet.ts"

/** Wrong: two callers can both find the slot empty, and load. */
const makeCache = <A>(load: Effect.Effect<A>) =>
  Effect.gen(function* () {
    const slot = yield* Ref.make<Deferred.Deferred<A> | undefined>(undefined)
    return Effect.gen(function* () {
      const running = yield* Ref.get(slot)
      if (running !== undefined) {
        return yield* Deferred.await(running)
      }
      const result = yield* Deferred.make<A>()
      yield* Ref.set(slot, result)
      const value = yield* load
      yield* Deferred.succeed(result, value)
      return value
    })
  })

/** Wrong: an interruption between `take` and `ensuring` loses the permit. */
const withPermit = <A>(semaphore: Semaphore.Semaphore, work: Effect.Effect<A>) =>
  Effect.gen(function* () {
    yield* semaphore.take(1)
    return yield* work.pipe(Effect.ensuring(semaphore.release(1)))
  })

/** Wrong: an item that arrives between the check and the registration wakes no taker. */
const makeMailbox = Effect.gen(function* () {
  const items = yield* Ref.make<ReadonlyArray<number>>([])
  const waiter = yield* Ref.make<Deferred.Deferred<void> | undefined>(undefined)
  const take = Effect.gen(function* () {
    if ((yield* Ref.get(items)).length === 0) {
      const wake = yield* Deferred.make<void>()
      yield* Ref.set(waiter, wake)
      yield* Deferred.await(wake)
    }
    return yield* Ref.modify(items, ([first, ...rest]) => [first!, rest])
  })
  const put = (item: number) =>
    Effect.gen(function* () {
      yield* Ref.update(items, (all) => [...all, item])
      const wake = yield* Ref.get(waiter)
      if (wake !== undefined) {
        yield* Deferred.succeed(wake, undefined)
      }
    })
  return { take, put }
})

/** Wrong: two callers can read the same number. */
const takeTicket = (next: Ref.Ref<number>) => Ref.get(next).pipe(Effect.tap((n) => Ref.set(next, n + 1)))

/** Transfers under a mutex, which an interruption cannot split. */
const transfer = (lock: Semaphore.Semaphore, from: Ref.Ref<number>, to: Ref.Ref<number>, amount: number) =>
  lock.withPermits(1)(
    Effect.uninterruptible(
      Effect.gen(function* () {
        const balance = yield* Ref.get(from)
        if (balance >= amount) {
          yield* Ref.set(from, balance - amount)
          yield* Ref.set(to, (yield* Ref.get(to)) + amount)
        }
      })
    )
  )

/** Workers drain a bounded queue. */
const sumWithWorkers = (n: number) =>
  Effect.gen(function* () {
    const queue = yield* Queue.bounded<number>(2)
    const sum = yield* Ref.make(0)
    const worker = Effect.gen(function* () {
      while (true) {
        const item = yield* Queue.take(queue)
        if (item < 0) {
          return
        }
        yield* Ref.update(sum, (s) => s + item)
      }
    })
    const workers = yield* Effect.forEach([1, 2, 3], () => Effect.forkChild(worker))
    for (let i = 1; i <= n; i++) {
      yield* Queue.offer(queue, i)
    }
    yield* Queue.offerAll(queue, [-1, -1, -1])
    yield* Fiber.joinAll(workers)
    return yield* Ref.get(sum)
  })

/** Tests that pass in the usual order of fibers, and fail in another. */
export const racy = {
  "cache loads once": Effect.gen(function* () {
    let loads = 0
    const get = yield* makeCache(Effect.sync(() => ++loads))
    yield* Effect.all([get, get, get], { concurrency: 3 })
    assert.strictEqual(loads, 1)
  }),
  "permit is returned": Effect.gen(function* () {
    const semaphore = yield* Semaphore.make(1)
    const fiber = yield* Effect.forkChild(withPermit(semaphore, Effect.never))
    yield* Effect.yieldNow
    yield* Fiber.interrupt(fiber)
    const got = yield* semaphore.withPermitsIfAvailable(1)(Effect.void)
    assert.strictEqual(got._tag, "Some")
  }),
  "mailbox wakes": Effect.gen(function* () {
    const box = yield* makeMailbox
    const [item] = yield* Effect.all([box.take, box.put(7)], { concurrency: 2 })
    assert.strictEqual(item, 7)
  }),
  "tickets differ (pipe)": Effect.gen(function* () {
    const next = yield* Ref.make(0)
    const [a, b] = yield* Effect.all([takeTicket(next), takeTicket(next)], { concurrency: 2 })
    assert.notStrictEqual(a, b)
  })
}

/** The manual's wallet, whose two withdrawals can both pass the check. */
export const overdraws = Effect.gen(function* () {
  const wallet = yield* Ref.make(100)
  yield* Effect.all([withdraw(wallet, 70), withdraw(wallet, 70)], { concurrency: 2 })
  assert.strictEqual(yield* Ref.get(wallet), 30)
})

/** Tests that pass in every order of fibers. */
export const correct = {
  "transfers keep the sum": Effect.gen(function* () {
    const lock = yield* Semaphore.make(1)
    const a = yield* Ref.make(100)
    const b = yield* Ref.make(100)
    const fibers = yield* Effect.forEach([1, 2, 3, 4], (i) =>
      Effect.forkChild(i % 2 ? transfer(lock, a, b, 70) : transfer(lock, b, a, 60))
    )
    yield* Effect.yieldNow
    yield* Fiber.interrupt(fibers[1]!)
    yield* Fiber.awaitAll(fibers)
    assert.strictEqual((yield* Ref.get(a)) + (yield* Ref.get(b)), 200)
    assert.strictEqual((yield* lock.withPermitsIfAvailable(1)(Effect.void))._tag, "Some")
  }),
  "workers sum": Effect.gen(function* () {
    assert.strictEqual(yield* sumWithWorkers(10), 55)
  })
}
