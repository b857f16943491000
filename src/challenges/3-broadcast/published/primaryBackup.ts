/**
 * Primary–backup: a node sends the values of its clients to all others at once, and chooses one of them at random as
 * the backup for each value. Every four seconds, a node repeats the values that it is the backup for, in one message to
 * all. A slow full sync between all nodes restores the values that are lost even then.
 *
 * After a published solution of 3d and 3e, of which only the description is known. A value takes one hop and n − 1
 * messages. Repeats and syncs add n(n − 1) messages in each period, the syncs also without load.
 *
 * Its author suggested cheaper repairs. With `repeat: "missing"`, a backup asks three random nodes which of its values
 * they lack, and sends them only those. Values that other nodes lack wait for the full sync. If that sync is sent to a
 * few nodes only, a value that was lost twice on the way to a node may be missing there for more than ten seconds.
 */
import { Chunk, Effect, type Layer, Random, Ref, Schedule, Schema } from "effect"
import { Json, OneWay, Rpc, type RpcServer } from "../../../protocol/index.ts"
import { Node, Timers } from "../../../services/index.ts"
import * as GrowOnlySet from "../../shared/GrowOnlySet.ts"
import * as Dissemination from "./Dissemination.ts"
import * as periodicSync from "./periodicSync.ts"

export interface Options {
  /** Whether a backup repeats all of its values, or only those that some nodes are missing. */
  readonly repeat: "all" | "missing"
  readonly sync: periodicSync.Receivers
}

/** Sends a value to all nodes at once, and again from its backup. */
export const layer = ({ repeat, sync }: Options): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Dissemination.layer(
    Effect.fnUntraced(function* (local) {
      const node = yield* Node
      const timers = yield* Timers
      const { peers } = node
      /** The values for which this node is the backup, since it last repeated them. */
      const entrusted = yield* Ref.make(Chunk.empty<Schema.Json>())

      const toAll = (values: Dissemination.Values) =>
        Effect.forEach(peers, (id) => node.send(Dissemination.Tell, id, { values }), { discard: true })

      const toSomeThatLack = Effect.fnUntraced(function* (values: Dissemination.Values) {
        for (const id of (yield* Random.shuffle(peers)).slice(0, 3)) {
          const missing = yield* node
            .call(Missing, id, { values }, { schedule: timeout })
            .pipe(Effect.orElseSucceed(() => ({ values: [] })))
          yield* missing.values.length === 0 ? Effect.void : node.send(Dissemination.Tell, id, missing)
        }
      })

      yield* node.handle(Missing, ({ values }) =>
        Effect.map(local.known, (known) => ({ values: values.filter((value) => !GrowOnlySet.has(known, value)) }))
      )
      yield* node.receive(Entrust, ({ value }) =>
        Effect.flatMap(local.learn([value]), (fresh) =>
          Ref.update(entrusted, Chunk.appendAll(Chunk.fromIterable(fresh)))
        )
      )
      yield* timers.recur(
        "broadcast: repeat as a backup",
        Schedule.jittered(Schedule.spaced("4 seconds")),
        Effect.flatMap(Ref.getAndSet(entrusted, Chunk.empty()), (values) =>
          Chunk.isEmpty(values) ? Effect.void : (repeat === "all" ? toAll : toSomeThatLack)(Chunk.toArray(values))
        )
      )
      yield* periodicSync.every("6 seconds", sync, local)

      return Effect.fnUntraced(function* (value) {
        const backup = yield* Random.nextIntBetween(0, peers.length, { halfOpen: true })
        for (const [index, id] of peers.entries()) {
          yield* index === backup
            ? node.send(Entrust, id, { value })
            : node.send(Dissemination.Tell, id, { values: [value] })
        }
      })
    })
  )

/** How long a backup waits for each of its three requests, so lost messages delay its next round by 3 s at most. */
const timeout = Schedule.duration("1 second")

/** Sends a value and makes the receiver its backup. */
const Entrust = OneWay.make("entrust", { value: Json })

/** Asks a node which of these values it lacks. */
const Missing = Rpc.make("missing", {
  request: { values: Schema.Array(Json) },
  reply: { values: Schema.Array(Json) }
})
