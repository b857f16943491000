/** The clients that wait for a server, by the numbers of their requests. The set is bounded, and every wait ends. */
import { Deferred, type Duration, Effect, Exit, type Scope } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import * as Deadlines from "../Deadlines.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as Quota from "../shared/Quota.ts"
import * as Writes from "../Writes.ts"

export interface Waiters<A> {
  /** Numbers a request, starting from 1, and waits for its answer. Fails at once if too many requests wait. */
  wait(request: Request): Effect.Effect<A, RpcError>
  /** Answers a request, if its client still waits. */
  complete(number: number, answer: Exit.Exit<A, RpcError>): Effect.Effect<void>
  /** Answers all requests from the number `first` to `last`, in order. Most of their clients may have given up. */
  completeRange(first: number, last: number, answer: Exit.Exit<A, RpcError>): Effect.Effect<void>
  failAll(error: RpcError): Effect.Effect<void>
}

interface Request {
  /** Passes the request to the server at once, or returns false. So requests start in order of their numbers. */
  startUnsafe(number: number): boolean
  /** Runs after the timeout, or if the client is interrupted. It must cause the request to be completed. */
  giveUp(number: number): Effect.Effect<void>
}

export const make = Effect.fnUntraced(function* <A>(
  timeout: Duration.Duration
): Effect.fn.Return<Waiters<A>, never, Scope.Scope> {
  const quota = Quota.make(yield* NodeLimits, "requests", "raftWaiters")
  const deadlines = yield* Deadlines.make
  // Mutable, like a `FiberMap`: these hold only what fibers wait for, in the order of their numbers.
  const answers = new Map<number, Deferred.Deferred<A, RpcError>>()
  let lastNumber = 0

  const completeUnsafe = (number: number, exit: Exit.Exit<A, RpcError>): void => {
    const answer = answers.get(number)
    if (answer !== undefined) {
      answers.delete(number)
      quota.remove(1)
      Deferred.doneUnsafe(answer, exit)
    }
  }

  const completeRange: Waiters<A>["completeRange"] = (first, last, exit) =>
    Effect.sync(() => {
      for (const number of answers.keys()) {
        if (number > last) {
          break
        }
        if (number >= first) {
          completeUnsafe(number, exit)
        }
      }
    })

  return {
    wait: ({ giveUp, startUnsafe }) =>
      Effect.uninterruptibleMask((restore) => {
        const refusal = quota.refusal()
        if (refusal !== undefined) {
          return Effect.fail(refusal)
        }
        const [number, answer] = [++lastNumber, Deferred.makeUnsafe<A, RpcError>()]
        quota.add(1)
        answers.set(number, answer)
        if (!startUnsafe(number)) {
          completeUnsafe(number, Exit.fail(overloaded))
        }
        const end = () => giveUp(number)
        return Effect.onInterrupt(restore(deadlines.await(answer, timeout, end)), end)
      }),
    complete: (number, exit) => Effect.sync(() => completeUnsafe(number, exit)),
    completeRange,
    failAll: (error) => Effect.suspend(() => completeRange(1, lastNumber, Exit.fail(error)))
  }
})

const overloaded = Writes.unavailable("too many requests are already waiting")
