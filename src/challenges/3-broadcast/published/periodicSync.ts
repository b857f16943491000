/**
 * Periodic full sync: every half a second, a node sends all its values to every other node.
 *
 * This is the simplest design that repairs everything that a network loses, and is found in many published solutions of
 * 3c to 3e. It costs n(n − 1) messages in each period, with or without load, and each contains all values. So the
 * number of characters grows with the square of the time that a cluster runs.
 *
 * With `toFew`, values go to log₂ n random nodes, and a value reaches all others in about three periods, as a rumour
 * does. The author of `primaryBackup.ts` suggested this, or √n nodes. In a cluster of 25, both are five.
 */
import { Effect, Random, Schedule } from "effect"
import type { NodeId } from "../../../protocol/NodeId.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { Node } from "../../../services/Node.ts"
import { Timers } from "../../../services/Timers.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends all values every half a second. */
export const layer = (receivers: Receivers): NodeLayer =>
  Dissemination.layer(
    Effect.fnUntraced(function* (local) {
      yield* every("500 millis", receivers, local)
      return () => Effect.void
    })
  )

/** Chooses the nodes that are sent all values, anew for each period. */
export type Receivers = (peers: ReadonlyArray<NodeId>) => Effect.Effect<ReadonlyArray<NodeId>>

/** All other nodes. */
export const toAll: Receivers = Effect.succeed

/** Random nodes, as many as the logarithm of the size of the cluster. */
export const toFew: Receivers = (peers) =>
  Effect.map(Random.shuffle(peers), (shuffled) => shuffled.slice(0, Math.ceil(Math.log2(peers.length + 1))))

/** Sends all values at this interval with jitter. */
export const every = Effect.fnUntraced(function* (
  interval: Parameters<typeof Schedule.spaced>[0],
  receivers: Receivers,
  { learn, values }: Dissemination.LocalState
) {
  const node = yield* Node
  const timers = yield* Timers
  yield* node.receive(Dissemination.Tell, (told) => Effect.sync(() => void learn(told.values)))
  yield* timers.recur(
    "broadcast: full sync",
    Schedule.jittered(Schedule.spaced(interval)),
    Effect.gen(function* () {
      const all = [...values]
      if (all.length > 0) {
        for (const id of yield* receivers(node.peers)) {
          yield* node.send(Dissemination.Tell, id, { values: all })
        }
      }
    })
  )
})
