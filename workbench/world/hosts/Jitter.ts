/** Stalls the nodes of any host. */
import { Duration, Effect, type Random, Schema } from "effect"
import * as Seeds from "../time/Seeds.ts"
import type { NodeHost } from "./NodeHost.ts"

/** The distributions of stalls and of the times between them: uniform from zero to twice the mean, or constant. */
export const jitterDistributions = ["uniform", "constant"] as const

/** How nodes stall now and then for some milliseconds, as on a machine with more processes than cores. */
export const Jitter = Schema.Struct({
  /** The mean length of a stall. Zero for no jitter. */
  mean: Schema.DurationFromMillis,
  /** The fraction of time that a node stalls, between 0 and 1. */
  share: Schema.Finite,
  distribution: Schema.Literals(jitterDistributions)
}).pipe(Schema.encodeKeys({ mean: "meanMillis" }))
export interface Jitter extends Schema.Schema.Type<typeof Jitter> {}

/** No jitter, and the defaults if only the mean is given. */
export const noJitter: Jitter = { mean: Duration.zero, share: 0.05, distribution: "uniform" }

/**
 * Pauses the nodes of another host now and then, until their scope closes. A node that other faults pause too resumes
 * after both pauses.
 */
export const withJitter = (
  host: NodeHost,
  { distribution, mean, share }: Jitter,
  random: (node: string) => Random.Random
): NodeHost => {
  if (Duration.isZero(mean)) {
    return host
  }
  const meanMillis = Duration.toMillis(mean)
  const meanGapMillis = (meanMillis * (1 - share)) / share
  return {
    start: Effect.fnUntraced(function* (id) {
      const node = yield* host.start(id)
      const source = random(id)
      let pauses = 0
      const pause = Effect.suspend(() => (++pauses === 1 ? node.pause : Effect.void))
      const resume = Effect.suspend(() => (--pauses === 0 ? node.resume : Effect.void))
      const upToTwice = (millis: number) =>
        Effect.suspend(() => Effect.sleep(Seeds.delay(source, (next) => next.nextDoubleUnsafe() * 2 * millis)))
      const time = (millis: number) => (distribution === "constant" ? Effect.sleep(millis) : upToTwice(millis))
      const stall = Effect.acquireUseRelease(
        pause,
        () => time(meanMillis),
        () => resume
      )
      const stalls = Effect.forever(Effect.andThen(stall, time(meanGapMillis)))
      yield* Effect.forkScoped(Effect.andThen(upToTwice(meanGapMillis), stalls))
      return { ...node, pause, resume }
    })
  }
}
