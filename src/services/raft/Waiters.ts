/** The clients that wait for a server, by the numbers of their requests. The set is bounded, and every wait ends. */
import { Array, Deferred, type Duration, Effect, Exit, HashMap, Option, Order, Ref, Semaphore } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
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
  /** Passes the request to the server without waiting, or returns false. Requests start in order of their numbers. */
  start(number: number): Effect.Effect<boolean>
  /** Runs after the timeout, or if the client is interrupted. It must cause the request to be completed. */
  giveUp(number: number): Effect.Effect<void>
}

export const make = Effect.fnUntraced(function* <A>(timeout: Duration.Duration): Effect.fn.Return<Waiters<A>> {
  const limits = yield* NodeLimits
  const quota = Quota.make(limits, "requests", "raftWaiters")
  const lastNumber = yield* Ref.make(0)
  const answers = yield* Ref.make(HashMap.empty<number, Deferred.Deferred<A, RpcError>>())
  const inOrder = yield* Semaphore.make(1)

  const complete: Waiters<A>["complete"] = Effect.fnUntraced(function* (number, exit) {
    const answer = HashMap.get(yield* Ref.getAndUpdate(answers, HashMap.remove(number)), number)
    if (Option.isSome(answer)) {
      quota.remove(1)
      yield* Deferred.done(answer.value, exit)
    }
  })

  const register = Effect.fnUntraced(function* ({ start }: Request) {
    const number = yield* Ref.updateAndGet(lastNumber, (last) => last + 1)
    const answer = yield* Deferred.make<A, RpcError>()
    const refusal = quota.refusal()
    quota.add(1)
    yield* Ref.update(answers, HashMap.set(number, answer))
    if (refusal !== undefined || !(yield* start(number))) {
      yield* complete(number, Exit.fail(refusal ?? overloaded))
    }
    return { number, answer }
  }, inOrder.withPermit)

  return {
    wait: (request) =>
      Effect.acquireUseRelease(
        register(request),
        ({ answer, number }) =>
          // A single node without a disk answers at once, and then needs no timer.
          Deferred.isDoneUnsafe(answer)
            ? Deferred.await(answer)
            : Effect.timeoutOrElse(Deferred.await(answer), {
                duration: timeout,
                orElse: () => Effect.andThen(request.giveUp(number), Deferred.await(answer))
              }),
        ({ number }, exit) => (Exit.hasInterrupts(exit) ? request.giveUp(number) : Effect.void)
      ),
    complete,
    completeRange: (first, last, exit) => {
      const completeAll = (numbers: ReadonlyArray<number>) =>
        Effect.forEach(numbers, (number) => complete(number, exit), { discard: true })
      // After a long partition the range can be huge, so it is then cheaper to go through the requests that still wait.
      return last - first < limits.raftWaiters
        ? completeAll(Array.range(first, last))
        : Effect.flatMap(Ref.get(answers), (waiting) =>
            completeAll(Array.sort(HashMap.keys(waiting), Order.Number).filter((n) => first <= n && n <= last))
          )
    },
    failAll: (error) =>
      Effect.flatMap(Ref.get(answers), (waiting) =>
        Effect.forEach(HashMap.keys(waiting), (number) => complete(number, Exit.fail(error)), { discard: true })
      )
  }
})

const overloaded = Writes.unavailable("too many requests are already waiting")
