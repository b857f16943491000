import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Jitter, noJitter, withJitter } from "../../../world/hosts/Jitter.ts"
import type { NodeHost } from "../../../world/hosts/NodeHost.ts"
import * as Seeds from "../../../world/time/Seeds.ts"

/** A node that remembers when it was paused and resumed. */
const start = Effect.fnUntraced(function* (jitter: Jitter) {
  const changes: Array<{ readonly paused: boolean; readonly at: number }> = []
  const change = (paused: boolean) => Effect.map(Clock.currentTimeMillis, (at) => void changes.push({ paused, at }))
  const host: NodeHost = {
    start: (id) =>
      Effect.succeed({
        id,
        crash: Effect.void,
        restart: Effect.void,
        pause: change(true),
        resume: change(false),
        failure: Effect.never,
        log: Effect.succeed([])
      })
  }
  const jittery = withJitter(host, jitter, (node) => Seeds.random("0", node))
  const node = yield* jittery.start(NodeId.make("n0"))
  return { changes, node }
})

const hundredSeconds = 100_000

describe("Jitter", () => {
  it.effect("stalls a node for the requested mean duration and share of time", () =>
    Effect.gen(function* () {
      const { changes } = yield* start({ mean: Duration.millis(10), share: 0.1, distribution: "uniform" })
      yield* TestClock.adjust(hundredSeconds)
      const stalls = changes.flatMap(({ at, paused }, index) => (paused ? [] : [at - changes[index - 1]!.at]))
      const stopped = stalls.reduce((sum, millis) => sum + millis, 0)
      assert.approximately(stopped / stalls.length, 10, 1)
      assert.isAtMost(Math.max(...stalls), 21)
      assert.approximately(stopped / hundredSeconds, 0.1, 0.015)
    }).pipe(Effect.scoped)
  )

  it.effect("stalls a node for a constant duration on request", () =>
    Effect.gen(function* () {
      const { changes } = yield* start({ mean: Duration.millis(40), share: 0.04, distribution: "constant" })
      yield* TestClock.adjust(hundredSeconds)
      const times = changes.slice(1).map(({ at }, index) => Math.round(at - changes[index]!.at))
      assert.isAbove(times.length, 190)
      assert.deepStrictEqual(new Set(times), new Set([40, 960]))
    }).pipe(Effect.scoped)
  )

  it.effect("never stalls a node if jitter is off", () =>
    Effect.gen(function* () {
      const { changes } = yield* start(noJitter)
      yield* TestClock.adjust(hundredSeconds)
      assert.deepStrictEqual(changes, [])
    }).pipe(Effect.scoped)
  )

  it.effect("leaves a node paused for as long as something else pauses it", () =>
    Effect.gen(function* () {
      const { changes, node } = yield* start({ mean: Duration.millis(10), share: 0.5, distribution: "uniform" })
      yield* TestClock.adjust(105)
      yield* node.pause
      const begun = changes.length
      yield* TestClock.adjust(hundredSeconds)
      assert.isAtMost(changes.length - begun, 1)
      assert.isTrue(changes.at(-1)!.paused)
      yield* node.resume
      yield* TestClock.adjust(100)
      assert.isAbove(changes.length - begun, 3)
      assert.isTrue(changes.every(({ paused }, index) => paused === (index % 2 === 0)))
    }).pipe(Effect.scoped)
  )

  it.effect("resumes a stalled node when its scope closes", () =>
    Effect.gen(function* () {
      const stopped = yield* Effect.scoped(
        Effect.gen(function* () {
          const { changes } = yield* start({ mean: Duration.minutes(1), share: 0.999, distribution: "uniform" })
          yield* TestClock.adjust(1000)
          assert.isTrue(changes.at(-1)!.paused)
          return changes
        })
      )
      assert.isFalse(stopped.at(-1)!.paused)
    })
  )
})
