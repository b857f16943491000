/**
 * Work that a simulated program leaves to JavaScript's own event loop: promises and `crypto.subtle`.
 *
 * Simulated time must not pass before the promises of an instant are settled. A turn of the event loop settles any
 * number of them, but costs more than most events, so it is taken only after a promise was used.
 */
import { Effect, type Function } from "effect"

export class HostWork {
  /** True while the program runs. Only promises used during that time count as its work. */
  isNoticing = false

  /** Whether a promise was noticed since the last {@link finish}. */
  isPending = false

  /** Completes when all promises are settled, except those that wait for the simulation. */
  readonly finish = Effect.gen({ self: this }, function* () {
    this.isNoticing = false
    this.isPending = false
    yield* Effect.yieldNow
    // Each batch of cryptography takes another turn of the event loop.
    for (let running = batch; running !== undefined; running = batch) {
      yield* Effect.promise(() => running.promise)
      yield* Effect.yieldNow
    }
  })

  /** Watches this thread's promises until the scope closes. Browsers have no such hook, so they await no promises. */
  readonly watch = Effect.acquireRelease(
    Effect.sync(() => {
      const use = () => {
        this.isPending ||= this.isNoticing
      }
      const hooks = globalThis.process?.getBuiltinModule("node:v8").promiseHooks
      const unhook = hooks?.createHook({ init: use, settled: use }) as Function.LazyArg<void> | undefined
      if (watchers++ === 0) {
        for (const name of methodNames) {
          subtle[name] = (...args) => inOrder(Object.getPrototypeOf(subtle)[name].apply(subtle, args))
        }
      }
      this.isNoticing = true
      return unhook
    }),
    (unhook) =>
      Effect.sync(() => {
        unhook?.()
        if (--watchers === 0) {
          methodNames.forEach((name) => delete subtle[name])
        }
      })
  )
}

/** Replaces a method of the host, such as `Math.random`, until the scope closes. */
export const replace = <T, K extends keyof T>(target: T, key: K, method: T[K]) =>
  Effect.suspend(() => {
    const original = target[key]
    target[key] = method
    return Effect.addFinalizer(() => Effect.sync(() => (target[key] = original)))
  }).pipe(Effect.uninterruptible)

let watchers = 0

/** The calls to `crypto.subtle` that are in progress. */
let batch: (PromiseWithResolvers<void> & { size: number }) | undefined

/**
 * Calls to `crypto.subtle` run on other threads and finish in any order. Their results are held back until all calls
 * have finished, and are then delivered in call order.
 */
const inOrder = async <A>(work: Promise<A>): Promise<A> => {
  const own = (batch ??= { size: 0, ...Promise.withResolvers<void>() })
  own.size += 1
  const leave = () => {
    own.size -= 1
    if (own.size === 0) {
      batch = undefined
      own.resolve()
    }
  }
  work.then(leave, leave)
  await own.promise
  return work
}

const subtle = (globalThis.crypto?.subtle ?? {}) as unknown as Record<
  string,
  (...args: ReadonlyArray<unknown>) => Promise<unknown>
>
const methodNames = Object.getOwnPropertyNames(Object.getPrototypeOf(subtle)).filter((name) => name !== "constructor")
