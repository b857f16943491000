/** Pipes that behave as badly as those of a process may: stdin is cut anywhere, and stdout is often busy. */
import { Effect, Latch, Queue, type Random } from "effect"
import type { Pipes } from "../../../src/services/transport/Pipes.ts"
import * as Draw from "../../world/time/Draw.ts"

/** Reads the texts in `input`, and passes each write to `onOutput`. A misuse of the pipes is added to `problems`. */
export const make = Effect.fnUntraced(function* (
  input: Queue.Dequeue<string>,
  onOutput: (text: string) => void,
  problems: Array<string>,
  random: Random.Random
): Effect.fn.Return<Pipes> {
  const ended = yield* Latch.make()
  const slowWrites = yield* Queue.unbounded<() => void>()
  let unread = ""
  let isBusy = false

  const nextChunk = Effect.gen(function* () {
    unread ||= (yield* Queue.takeAll(input)).join("")
    const length = 1 + Draw.integerBelow(random, Draw.pick(random, [100, 1 << 16, unread.length]))
    const chunk = unread.slice(0, length)
    unread = unread.slice(length)
    return chunk
  })

  const drain = Effect.gen(function* () {
    const finish = yield* Queue.take(slowWrites)
    yield* Effect.sleep(Draw.integerBelow(random, 20))
    finish()
  })

  return {
    read: (onText) => Effect.as(Effect.repeat(nextChunk, { while: (chunk) => onText(chunk) }), true),
    write: (text, onDrain) => {
      if (isBusy) {
        problems.push("the node has written to a busy stdout")
      }
      isBusy = Draw.chance(random, 0.5)
      const taken = isBusy ? Draw.integerBelow(random, text.length + 1) : text.length
      onOutput(text.slice(0, taken))
      if (isBusy) {
        Queue.offerUnsafe(slowWrites, () => {
          onOutput(text.slice(taken))
          isBusy = false
          onDrain()
        })
      }
      return !isBusy
    },
    end: () => void ended.openUnsafe(),
    serve: Effect.raceFirst(ended.await, Effect.forever(drain))
  }
})
