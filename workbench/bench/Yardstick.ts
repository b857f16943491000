/**
 * Yardstick: a fixed piece of work whose CPU time is the unit of others, so that figures of different machines, hours
 * and commits compare.
 */
import { Effect } from "effect"

/** Runs the yardstick before and after an effect. Returns the effect's result, and the yardstick's CPU milliseconds. */
export const beside = Effect.fnUntraced(function* <A, E, R>(effect: Effect.Effect<A, E, R>) {
  const [before] = yield* cpuMillis(Effect.sync(work))
  const result = yield* effect
  const [after] = yield* cpuMillis(Effect.sync(work))
  return [(before + after) / 2, result] as const
})

/** The milliseconds that all threads of this process worked for an effect, compiler and garbage collector included. */
export const cpuMillis = Effect.fnUntraced(function* <A, E, R>(effect: Effect.Effect<A, E, R>) {
  const began = process.cpuUsage()
  const result = yield* effect
  const { system, user } = process.cpuUsage(began)
  return [(system + user) / 1000, result] as const
})

/** The work resembles the work of a test. */
const work = () => {
  let characters = 0
  for (let index = 0; index < 200_000; index++) {
    const message = {
      src: "c1",
      dest: "n0",
      body: { type: "send", msg_id: index, key: String(index % 10), msg: index }
    }
    characters += JSON.stringify(JSON.parse(JSON.stringify(message))).length
  }
  return characters
}
