/** How soon a node answers at a steady rate. */
import { Array, type Cause, Clock, Deferred, Duration, Effect, Fiber, Queue, Schedule, Stream } from "effect"
import { ChildProcess } from "effect/process"
import type { Subject } from "./subjects.ts"

/** How many requests a second are sent. */
export const perSecond = 10_000

/** The first second is not counted, as the node is still being compiled. */
const warmUp = perSecond

/** Quantiles of the time from when a request was due to its answer, in milliseconds. */
export interface Latencies {
  readonly p50: number
  readonly p99: number
  readonly p999: number
}

/** Sends echo requests at a steady rate for a number of seconds, whether or not the node keeps up. */
export const latency = Effect.fnUntraced(function* ({ args, command }: Subject, seconds: number) {
  const clock = yield* Clock.Clock
  const nowMillis = () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const count = warmUp + seconds * perSecond
  const input = yield* Queue.unbounded<string, Cause.Done>()
  const ready = yield* Deferred.make<void>()
  const millis: Array<number> = []
  let start = 0
  let sent = 0

  const handle = yield* ChildProcess.make(command, args, {
    stdin: Stream.encodeText(Stream.fromQueue(input)),
    stderr: "ignore"
  })
  yield* Queue.offer(input, line({ type: "init", msg_id: count, node_id: "n0", node_ids: ["n0"] }))
  const answers = yield* handle.stdout.pipe(
    Stream.decodeText(),
    Stream.splitLines,
    Stream.take(count + 1),
    Stream.runForEach((answer) =>
      Effect.suspend(() => {
        const id = Number(/"in_reply_to":(\d+)/.exec(answer)![1])
        if (id === count) {
          return Deferred.succeed(ready, undefined)
        }
        millis[id] = nowMillis() - start - (id * 1_000) / perSecond
        return Effect.void
      })
    ),
    Effect.forkChild
  )
  yield* Deferred.await(ready)
  start = nowMillis()
  yield* Effect.repeat(
    Effect.sync(() => {
      const due = Math.min(count, Math.floor(((nowMillis() - start) * perSecond) / 1_000) + 1)
      const requests = Array.makeBy(due - sent, (i) => line({ type: "echo", echo: "hello", msg_id: sent + i }))
      Queue.offerUnsafe(input, requests.join(""))
      sent = due
      return sent < count
    }),
    { schedule: Schedule.spaced(Duration.millis(1)), while: (goesOn) => goesOn }
  )
  yield* Fiber.join(answers)
  const sorted = millis.slice(warmUp).toSorted((a, b) => a - b)
  const quantile = (share: number) => sorted[Math.floor(sorted.length * share)]!
  return { p50: quantile(0.5), p99: quantile(0.99), p999: quantile(0.999) } satisfies Latencies
}, Effect.scoped)

const line = (body: object) => `${JSON.stringify({ src: "c1", dest: "n0", body })}\n`
