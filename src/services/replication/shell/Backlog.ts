/**
 * Lets a node answer its clients while it catches up. A step cannot be interrupted, and a request has to wait for all
 * input before it. So the messages of a transfer (see `Offers`) wait in a queue, and their items are applied in slices,
 * between which the node reads further input. Later messages wait behind them, because no offer may overtake items.
 *
 * Only items are sliced. A snapshot is merged in one call, like an item that releases many others in `CausalOrder`,
 * because the state must match the counts after every step. Either pauses the node once, and loses nothing.
 */
import { Array, Effect, type Scope, Struct } from "effect"
import * as GroupCommit from "../../shared/GroupCommit.ts"
import * as Quota from "../../shared/Quota.ts"
import type { Gossip } from "../replica/Gossip.ts"
import { type Replica, runningTransfer } from "../replica/Offers.ts"
import type { Of } from "../replica/ReplicaEvent.ts"

type Received = Of<"Received">

/** Wraps `apply`, so that long messages are applied in slices. A full queue drops messages, as the network may. */
export const make = Effect.fnUntraced(function* (
  replica: Replica,
  apply: (event: Received) => Effect.Effect<void>
): Effect.fn.Return<(event: Received) => Effect.Effect<void>, never, Scope.Scope> {
  const waiting = Quota.make(replica.settings.limits, "messages", "queuedRequests", "queuedCharacters")
  const applyInSlices = Effect.fnUntraced(function* (event: Received) {
    for (const slice of slicesOf(replica, event)) {
      yield* Effect.andThen(apply(slice), Effect.yieldNow)
    }
    // The whole message follows: its items are now skipped as duplicates, and its requests and offers are handled.
    yield* apply(event)
  })
  const queue = yield* GroupCommit.make<Received, void, never, never>({ run: Effect.forEach(applyInSlices) })
  return (event) => {
    if (waiting.items === 0 && slicesOf(replica, event).length === 0) {
      return apply(event)
    }
    return waiting.refusal() === undefined ? Quota.holding(waiting, event, queue.submit(event)) : Effect.void
  }
})

/** Splits the long runs of items in a transfer's message into short messages. Empty if no transfer is running. */
const slicesOf = (replica: Replica, event: Received): ReadonlyArray<Received> => {
  if (runningTransfer(replica)?.from.id !== event.src) {
    return []
  }
  const report = Struct.omit(event.message, ["accept", "ask", "forward", "missing", "offer"])
  const long = event.message.runs.filter(([, , items]) => items.length > sliceItems)
  return long.flatMap(split).map((run) => ({ _tag: "Received", src: event.src, message: { ...report, runs: [run] } }))
}

const split = ([log, first, items, causes]: Gossip["runs"][number]): Gossip["runs"] =>
  Array.chunksOf(items, sliceItems).map((slice, index) => {
    const from = index * sliceItems
    return causes ? [log, first + from, slice, causes.slice(from, from + sliceItems)] : [log, first + from, slice]
  })

/** The number of items in a slice. A request waits for several slices, and each takes about a millisecond. */
const sliceItems = 25
