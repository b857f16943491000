/**
 * Primary–backup: a node sends the value of a client to all others at once, and chooses one of them at random as its
 * backup. The backup forwards the value to all nodes again. Every three seconds, a node also sends all its values to
 * all others, which acknowledge them. That full sync restores values that were lost both times.
 *
 * After the description of 3d and 3e in dstdfx/dist-sys, whose program does less. A value takes one hop and 2(n − 1)
 * messages. The sync adds 2n(n − 1) messages in each period, with or without load.
 *
 * Its author suggested cheaper repairs. With `repeat: "missing"`, a backup asks three random nodes whether they lack
 * the value, and sends it only to those. Other nodes that lack it wait for the full sync, which may go to a few nodes
 * only.
 */
import { Effect, type Layer, Random, Schedule, Schema } from "effect"
import { Node, OneWay, Rpc, type RpcServer, Timers } from "../../../index.ts"
import { Json } from "../../../protocol.ts"
import * as GrowOnlySet from "../../shared/GrowOnlySet.ts"
import * as Dissemination from "./Dissemination.ts"
import type * as periodicSync from "./periodicSync.ts"

export interface Options {
  /** Whether a backup forwards a value to all nodes, or only to a few random nodes that say they are missing it. */
  readonly repeat: "all" | "missing"
  readonly sync: periodicSync.Receivers
}

/** Sends a value to all nodes at once, and again from its backup. */
export const layer = ({ repeat, sync }: Options): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Dissemination.layer(
    Effect.fnUntraced(function* (local) {
      const node = yield* Node
      const timers = yield* Timers
      const scope = yield* Effect.scope
      const { peers } = node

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
      yield* node.receive(Dissemination.Tell, ({ values }) => Effect.asVoid(local.learn(values)))
      yield* node.receive(Entrust, ({ value }) =>
        Effect.andThen(local.learn([value]), (repeat === "all" ? toAll : toSomeThatLack)([value]))
      )

      // An unacknowledged sync is not repeated, because the next sync contains its values too.
      const syncAll = Dissemination.relayTo(sync(peers), (id, values) =>
        node.call(Sync, id, { values }, { schedule: timeout }).pipe(Effect.ignore, Effect.forkIn(scope))
      )
      yield* node.handle(Sync, ({ values }) => Effect.as(local.learn(values), {}))
      yield* timers.recur(
        "broadcast: full sync",
        Schedule.spaced("3 seconds"),
        Effect.flatMap(local.known, (known) => syncAll(GrowOnlySet.toArray(known)))
      )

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

/** How long a node waits for a reply. */
const timeout = Schedule.duration("1 second")

/** Sends a value, and asks the receiver to act as its backup by forwarding the value again. */
const Entrust = OneWay.make("entrust", { value: Json })

/** Sends all values. The reply is the acknowledgement. */
const Sync = Rpc.make("sync", { request: { values: Schema.Array(Json) } })

/** Asks a node which of these values it lacks. */
const Missing = Rpc.make("missing", {
  request: { values: Schema.Array(Json) },
  reply: { values: Schema.Array(Json) }
})
