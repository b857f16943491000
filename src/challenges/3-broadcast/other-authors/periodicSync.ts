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
import { Effect, type Layer, Random, Schedule } from "effect"
import { Node, type NodeId, type RpcServer, Timers } from "../../../index.ts"
import * as GrowOnlySet from "../../shared/GrowOnlySet.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends all values every half a second. */
export const layer = (receivers: Receivers): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Dissemination.layer(
    Effect.fnUntraced(function* ({ known, learn }) {
      const node = yield* Node
      const timers = yield* Timers
      const tell = Dissemination.relayTo(receivers(node.peers), (id, values) =>
        node.send(Dissemination.Tell, id, { values })
      )
      const sync = Effect.flatMap(known, (all) => tell(GrowOnlySet.toArray(all)))
      yield* node.receive(Dissemination.Tell, ({ values }) => Effect.asVoid(learn(values)))
      yield* timers.recur("broadcast: full sync", Schedule.jittered(Schedule.spaced("500 millis")), sync)
      return () => Effect.void
    })
  )

/** Chooses the nodes that are sent all values in the next period. */
export type Receivers = (peers: ReadonlyArray<NodeId>) => Effect.Effect<ReadonlyArray<NodeId>>

/** Chooses all other nodes as receivers. */
export const toAll: Receivers = Effect.succeed

/** Chooses log₂ n random nodes as receivers, in a cluster of n nodes. */
export const toFew: Receivers = (peers) =>
  Effect.map(Random.shuffle(peers), (shuffled) => shuffled.slice(0, Math.ceil(Math.log2(peers.length + 1))))
