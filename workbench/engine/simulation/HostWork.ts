/**
 * What a program in simulated time leaves to JavaScript's own event loop: promises, and `crypto.subtle`.
 *
 * Simulated time must not pass before the promises of an instant are settled. A turn of the event loop settles any
 * number of them, but costs more than most events, so it is taken only after a promise was used.
 */
import { Effect, type Function } from "effect"

export class HostWork {
  /** Whether the program runs, so its promises are noticed. */
  isNoticing = false

  /** Whether a promise was noticed since the last {@link finish}. */
  isPending = false

  /** Completes when all promises are settled, except for those that wait for the simulation. */
  readonly finish = Effect.suspend(() => {
    this.isNoticing = false
    this.isPending = false
    return turns
  })

  /** Watches this thread until the scope closes. A browser has no means for that, so promises are not awaited there. */
  readonly watch = Effect.acquireRelease(
    Effect.sync(() => {
      const use = () => {
        this.isPending ||= this.isNoticing
      }
      const hooks = globalThis.process?.getBuiltinModule?.("node:v8").promiseHooks
      const unhook = hooks?.createHook({ init: use, settled: use }) as Function.LazyArg<void> | undefined
      if (watchers++ === 0) {
        orderCryptography()
      }
      this.isNoticing = true
      return unhook
    }),
    (unhook) =>
      Effect.sync(() => {
        unhook?.()
        if (--watchers === 0) {
          restoreCryptography()
        }
      })
  )
}

/** A turn of the event loop, and one more after each batch of cryptography. */
const turns: Effect.Effect<void> = Effect.andThen(
  Effect.yieldNow,
  Effect.suspend(() => {
    const settled = batch?.promise
    return settled === undefined
      ? Effect.void
      : Effect.andThen(
          Effect.promise(() => settled),
          turns
        )
  })
)

let watchers = 0

/** Calls of `crypto.subtle` that are under way. */
let batch: (PromiseWithResolvers<void> & { size: number }) | undefined

/**
 * Other threads carry out the calls of `crypto.subtle`, and finish in any order. Their results are held back until all
 * are there, and then arrive in the order of the calls.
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

const orderCryptography = () => {
  for (const name of methodNames) {
    subtle[name] = (...args) => inOrder(Object.getPrototypeOf(subtle)[name].apply(subtle, args))
  }
}

const restoreCryptography = () => {
  for (const name of methodNames) {
    delete subtle[name]
  }
}

const subtle = (globalThis.crypto?.subtle ?? {}) as unknown as Record<
  string,
  (...args: ReadonlyArray<unknown>) => Promise<unknown>
>
const methodNames = Object.getOwnPropertyNames(Object.getPrototypeOf(subtle)).filter((name) => name !== "constructor")
