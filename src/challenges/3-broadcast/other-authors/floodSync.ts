/**
 * Flooding with a sync: values spread as in `flood.ts`, and every second a node also sends all its values to its
 * neighbours. A neighbour floods those that are new to it.
 *
 * After the description of 3c in dstdfx/dist-sys; its successor is `primaryBackup.ts`. Flooding makes a value fast, and
 * the next sync restores values lost in a partition or a restart, so nothing needs an acknowledgement. The sync costs
 * two messages a second on every edge, with or without load, and each message has all values.
 */
import { Effect, type Layer, Schedule } from "effect"
import { Node, type RpcServer, Timers } from "../../../index.ts"
import * as GrowOnlySet from "../../shared/GrowOnlySet.ts"
import * as Dissemination from "./Dissemination.ts"
import * as flood from "./flood.ts"

/** Floods every new value, and sends all values to the neighbours every second. */
export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Dissemination.layer(
  Effect.fnUntraced(function* (local) {
    const node = yield* Node
    const timers = yield* Timers
    const tell = Dissemination.relayTo(local.neighbours, (id, values) => node.send(Dissemination.Tell, id, { values }))
    const sync = Effect.flatMap(local.known, (known) => tell(GrowOnlySet.toArray(known)))
    yield* timers.recur("broadcast: sync with the neighbours", Schedule.spaced("1 second"), sync)
    return yield* flood.start(local)
  })
)
