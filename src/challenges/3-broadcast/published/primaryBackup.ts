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
import { Effect, Random, Schedule, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as OneWay from "../../../protocol/OneWay.ts"
import * as Rpc from "../../../protocol/Rpc.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { Node } from "../../../services/Node.ts"
import { Timers } from "../../../services/Timers.ts"
import * as PeriodicSync from "./periodicSync.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends a value to all nodes at once, and again from its backup. */
export const layer = ({
  repeat,
  sync
}: {
  readonly repeat: "all" | "missing"
  readonly sync: PeriodicSync.Receivers
}): NodeLayer =>
  Dissemination.layer(
    Effect.fnUntraced(function* (local) {
      const node = yield* Node
      const timers = yield* Timers
      const { peers } = node
      const toAll = (values: ReadonlyArray<Schema.Json>) =>
        Effect.forEach(peers, (id) => node.send(Dissemination.Tell, id, { values }), { discard: true })

      yield* node.handle(Missing, ({ values }) => Effect.sync(() => ({ values: local.missing(values) })))
      const toSomeThatLack = Effect.fnUntraced(function* (values: ReadonlyArray<Schema.Json>) {
        for (const id of (yield* Random.shuffle(peers)).slice(0, 3)) {
          const missing = yield* node
            .call(Missing, id, { values }, { schedule: patience })
            .pipe(Effect.orElseSucceed(() => ({ values: [] })))
          yield* missing.values.length === 0 ? Effect.void : node.send(Dissemination.Tell, id, missing)
        }
      })

      const entrusted: Array<Schema.Json> = []
      yield* node.receive(Entrust, ({ value }) => Effect.sync(() => void entrusted.push(...local.learn([value]))))
      yield* timers.recur(
        "broadcast: repeat as a backup",
        Schedule.jittered(Schedule.spaced("4 seconds")),
        Effect.suspend(() =>
          entrusted.length === 0 ? Effect.void : (repeat === "all" ? toAll : toSomeThatLack)(entrusted.splice(0))
        )
      )
      yield* PeriodicSync.every("6 seconds", sync, local)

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
const patience = Schedule.duration("1 second")

/** Sends a value and makes the receiver its backup. */
const Entrust = OneWay.make("entrust", { value: Json })

/** Asks a node which of these values it lacks. */
const Missing = Rpc.make("missing", {
  request: { values: Schema.Array(Json) },
  reply: { values: Schema.Array(Json) }
})
