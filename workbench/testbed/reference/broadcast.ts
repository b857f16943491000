/**
 * Broadcast for any number of nodes. A node sends a new value to every peer at once. Since that message may be lost, it
 * also swaps all its values with a random peer periodically.
 */
import { Effect, Layer, Random, Schedule, Schema, type Scope } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { makeKnown } from "./KnownValues.ts"
import { Broadcast, GrowOnlySet } from "../../../src/protocol/WorkloadCalls.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"
import { Timers } from "../../../src/services/Timers.ts"

/** The operations that clients request from a node. */
export interface Replica {
  broadcast(value: Schema.Json): Effect.Effect<void>
  readonly read: Effect.Effect<ReadonlyArray<Schema.Json>>
}

/** Runs one swap with a random peer again and again. */
type Repeat = (swap: Effect.Effect<void, RpcError>) => Effect.Effect<void, never, Timers | Scope.Scope>

/** Answers the clients of broadcast. */
const broadcast = ({ broadcast, read }: Replica) =>
  Layer.mergeAll(
    Node.serve(Broadcast.topology, () => Effect.succeed({})),
    Node.serve(Broadcast.broadcast, ({ message }) => Effect.as(broadcast(message), {})),
    Node.serve(Broadcast.read, () => Effect.map(read, (messages) => ({ messages })))
  )

/** Answers the requests of a grow-only set. */
const set = ({ broadcast, read }: Replica) =>
  Layer.mergeAll(
    Node.serve(GrowOnlySet.add, ({ element }) => Effect.as(broadcast(element), {})),
    Node.serve(GrowOnlySet.read, () => Effect.map(read, (value) => ({ value })))
  )

interface Options {
  readonly alter?: (replica: Replica, id: string) => Replica
  readonly repeat?: Repeat
}

/** Makes correct nodes, unless `alter` or `repeat` adds a bug. */
export type Make = (options?: Options) => NodeLayer

const answering =
  (clients: typeof broadcast | typeof set): Make =>
  ({
    alter = (replica) => replica,
    repeat = (swap) =>
      Timers.use((timers) => timers.recur("swap", Schedule.jittered(Schedule.spaced("500 millis")), swap))
  }: Options = {}) =>
    Layer.unwrap(
      Effect.gen(function* () {
        const node = yield* Node
        const known = makeKnown()

        const learn = (value: Schema.Json) => Effect.sync(() => void known.add(value))
        const replica = alter(
          {
            broadcast: (value) =>
              learn(value).pipe(
                Effect.andThen(
                  Effect.forEach(node.peers, (peer) => node.send(News, peer, { value }), { discard: true })
                )
              ),
            read: Effect.sync(() => [...known.values])
          },
          node.id
        )
        const swap = Effect.gen(function* () {
          const peer = node.peers[yield* Random.nextIntBetween(0, node.peers.length, { halfOpen: true })]!
          const { values } = yield* node.call(Swap, peer, { values: known.values })
          yield* Effect.forEach(values, learn, { discard: true })
        })

        yield* node.receive(News, ({ value }) => learn(value))

        return Layer.mergeAll(
          clients(replica),
          Node.serve(Swap, ({ values }) =>
            Effect.forEach(values, learn, { discard: true }).pipe(Effect.map(() => ({ values: known.values })))
          ),
          node.peers.length === 0 ? Layer.empty : Layer.effectDiscard(repeat(swap))
        )
      })
    )

export const make = answering(broadcast)

export const layer = make()

export const makeSet = answering(set)

/** A value that the sender has just heard of. */
const News = OneWay.make("news", { value: Schema.Json })

/** Swaps all values of the sender for all values of the receiver. */
const Swap = Rpc.make("swap", {
  request: { values: Schema.Array(Schema.Json) },
  reply: { values: Schema.Array(Schema.Json) }
})
