/** A small use of each service of a node. The manual's page on the services quotes them. */
import { Duration, Effect, Layer, Option, Ref, Schedule, Schema } from "effect"
import { LinKv, Node, type NodeId, Policy, Rpc, type RpcError, Timers } from "glomers"

export const Ping = Rpc.make("ping", { reply: { from: Schema.String } })

/** Answers the pings of other nodes. */
export const answerPings = Effect.gen(function* () {
  const node = yield* Node
  yield* node.handle(Ping, () => Effect.succeed({ from: node.id }))
})

/** Sends at 0, 100 and 300 ms, and fails with `Timeout` at 700 ms. */
export const ping = Effect.fn("ping")(function* (
  peer: NodeId
): Effect.fn.Return<{ readonly from: string }, RpcError, Node> {
  const node = yield* Node
  const schedule = Schedule.exponential("100 millis").pipe(Schedule.upTo({ times: 3 }))
  return yield* node.call(Ping, peer, {}, { schedule })
})

/** Reads a key, however long the store is silent or fails. */
export const readPatiently = Effect.fn("readPatiently")(function* (
  key: string
): Effect.fn.Return<Option.Option<number>, RpcError, LinKv> {
  const numbers = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
  const call = numbers.readOption(key, { schedule: Policy.resendUntilAnswered })
  return yield* Effect.retry(call, Policy.retryUntilSuccess)
})

/** Appends to a list by compare-and-set, and starts over if another node was faster. */
export const append = Effect.fn("append")(function* (
  key: string,
  item: number
): Effect.fn.Return<ReadonlyArray<number>, RpcError, LinKv> {
  const lists = (yield* LinKv).collection({ key: Schema.String, value: Schema.Array(Schema.Int) })
  return yield* lists.update(key, Option.match({ onNone: () => [item], onSome: (list) => [...list, item] }))
})

/** Pings all peers every second, and returns an effect that lists the peers that answered last time. */
export const watchPeers = Effect.gen(function* () {
  const { peers } = yield* Node
  const timers = yield* Timers
  const alive = yield* Ref.make<ReadonlyArray<NodeId>>([])
  const round = Effect.filter(peers, (peer) => Effect.isSuccess(ping(peer)), { concurrency: "unbounded" })
  yield* timers.recur(
    "ping all peers",
    Schedule.fixed("1 second"),
    Effect.flatMap(round, (answered) => Ref.set(alive, answered))
  )
  return Ref.get(alive)
})

/** Makes calls without a schedule of their own time out after 200 ms. */
export const impatient = Layer.succeed(Policy.RpcTimeout, Duration.millis(200))

/** Marks this node as present in `lin-kv` until the scope closes. */
export const signIn = Effect.gen(function* () {
  const { id } = yield* Node
  const present = (yield* LinKv).collection({ key: Schema.String, value: Schema.Boolean })
  const signOut = present.write(id, false).pipe(Effect.retry({ times: 2 }), Effect.ignore({ log: true }))
  yield* Effect.acquireRelease(present.write(id, true), () => signOut)
})
