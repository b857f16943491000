/** `node:timers/promises` with the timers of a guest. */
import { Function } from "effect"
import type { Timers } from "./EventLoop.ts"

/** `rejectDelay` gets a delay that is not a number. On Node, its own function words that error. */
export const promisedTimersOf = (
  { clearTimeout, setImmediate, setInterval, setTimeout }: Timers,
  rejectDelay: (millis: never) => Promise<unknown> = rejectAsInvalid
) => {
  type Options = { readonly signal?: AbortSignal }
  const wait = <A>(begin: (done: () => void) => unknown, value: A, { signal }: Options = {}): Promise<A> =>
    new Promise((resolve, reject) => {
      const timer = begin(() => resolve(value))
      const abort = () => {
        clearTimeout(timer)
        reject(abortErrorOf(signal!))
      }
      return signal?.aborted === true ? abort() : signal?.addEventListener("abort", abort, { once: true })
    })
  const promised = {
    // Unlike the global function, this one rejects a delay such as "5".
    setTimeout: <A>(millis: number = 1, value?: A, options?: Options) =>
      typeof millis === "number" ? wait((done) => setTimeout(done, millis), value, options) : rejectDelay(millis),
    setImmediate: <A>(value?: A, options?: Options) => wait(setImmediate, value, options),
    /** The interval keeps running while the loop's body does, and the loop then catches up. */
    async *setInterval<A>(millis?: number, value?: A, options?: Options) {
      let due = 0
      let wake = Function.constVoid
      const timer = setInterval(() => (due++ === 0 ? wake() : undefined), millis)
      try {
        for (; ; due--) {
          yield due > 0 && !options?.signal?.aborted ? value : wait((done) => void (wake = done), value, options)
        }
      } finally {
        timer.close()
      }
    },
    scheduler: {
      wait: (millis: number, options?: Options) => promised.setTimeout(millis, undefined, options),
      yield: () => promised.setImmediate()
    }
  }
  return promised
}

/** The error with which Node ends an operation whose signal is aborted. */
export const abortErrorOf = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error("The operation was aborted", { cause: reason }), { name: "AbortError", code: "ABORT_ERR" })

const rejectAsInvalid = (millis: unknown): Promise<never> => {
  const error = new TypeError(`The "delay" argument must be of type number. Received type ${typeof millis}`)
  return Promise.reject(Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" }))
}
