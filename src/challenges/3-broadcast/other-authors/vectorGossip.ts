/**
 * Vector-clock gossip: every 400 ms, a node sends its vector clock to a random half of the other nodes, as a heartbeat.
 * A node that has more values replies with those that the sender lacks.
 *
 * Every heartbeat asks again for all missing values, so lost messages only delay them.
 *
 * After a published solution of 3e, of which only the description is known: anti-entropy and nothing else. Heartbeats
 * cost n(n − 1)/2 messages each time, with or without load, and the replies up to as many again. The values of a node
 * travel in order, each to each node once or a few times. A node never learns when it may forget a value. A restarted
 * node numbers its values from 0 again, so the others ignore them.
 *
 * Its author suggested a better choice than random: the half of the nodes that has been silent longest. An unreachable
 * node then occupies a slot in every round.
 */
import { Array, Chunk, Effect, type Layer, Random, Ref, Schedule, Schema } from "effect"
import { Node, type NodeId, OneWay, type RpcServer, Timers } from "../../../index.ts"
import { Json } from "../../../protocol.ts"
import { VersionVector } from "../../../replication.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends heartbeats with version vectors to half of the nodes, and replies to them with missing values. */
export const layer = (choice: "random" | "silent"): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Dissemination.layer(
    Effect.fnUntraced(function* ({ learn }) {
      const node = yield* Node
      const timers = yield* Timers
      const self = node.nodeIds.indexOf(node.id)
      const logs = yield* Ref.make<Logs>(node.nodeIds.map(() => Chunk.empty()))
      /** The other nodes, ordered by how long they have been silent, longest first. */
      const bySilence = yield* Ref.make<ReadonlyArray<NodeId>>(yield* Random.shuffle(node.peers))

      yield* node.receive(
        Heartbeat,
        Effect.fnUntraced(function* ({ have }, { src }) {
          yield* Ref.update(bySilence, moveToEnd(src))
          const isOfCluster = node.peers.includes(src) && have.length === node.nodeIds.length
          const runs = isOfCluster ? runsBeyond(yield* Ref.get(logs), have) : []
          if (runs.length > 0) {
            yield* node.send(Delta, src, { runs })
          }
        })
      )
      yield* node.receive(
        Delta,
        Effect.fnUntraced(function* ({ runs }, { src }) {
          yield* Ref.update(bySilence, moveToEnd(src))
          for (const run of runs.filter(([origin]) => origin !== self)) {
            yield* learn(yield* Ref.modify(logs, extend(run)))
          }
        })
      )
      yield* timers.recur(
        "broadcast: heartbeat",
        Schedule.jittered(Schedule.spaced("400 millis")),
        Effect.gen(function* () {
          const peers = yield* choice === "silent" ? Ref.get(bySilence) : Random.shuffle(node.peers)
          const have = (yield* Ref.get(logs)).map(Chunk.size)
          for (const id of peers.slice(0, Math.ceil(peers.length / 2))) {
            yield* node.send(Heartbeat, id, { have })
          }
        })
      )
      return (value) => Ref.update(logs, (all) => all.with(self, Chunk.append(all[self]!, value)))
    })
  )

const Heartbeat = OneWay.make("heartbeat", { have: VersionVector.VersionVector })

/** Consecutive values of one node: the index of the node, the sequence number of the first value, and the values. */
const Run = Schema.Tuple([VersionVector.Count, VersionVector.Count, Schema.Array(Json)])
type Run = typeof Run.Type

const Delta = OneWay.make("delta", { runs: Schema.Array(Run) })

/** For each node, the values that it broadcast and that have arrived here, in that node's order. */
type Logs = ReadonlyArray<Chunk.Chunk<Schema.Json>>

/** The values that a node with the counts `have` lacks, up to `maxValues`, so that they fit into a message. */
const runsBeyond = (logs: Logs, have: VersionVector.VersionVector): ReadonlyArray<Run> => {
  const [, runs] = Array.mapAccum(logs, maxValues, (room, log, origin): [number, Run] => {
    const first = have[origin]!
    const values = Chunk.toReadonlyArray(log).slice(first, first + room)
    return [room - values.length, [origin, first, values]]
  })
  return runs.filter(([, , values]) => values.length > 0)
}

const maxValues = 1_000

/** Appends a run of values to its node's log, unless that would leave a gap. Returns the values that are new. */
const extend =
  ([origin, first, values]: Run) =>
  (logs: Logs): readonly [Dissemination.Values, Logs] => {
    const log = logs[origin]
    if (log === undefined || first > log.length) {
      return [[], logs]
    }
    const fresh = values.slice(log.length - first)
    return [fresh, logs.with(origin, Chunk.appendAll(log, Chunk.fromIterable(fresh)))]
  }

const moveToEnd =
  (peer: NodeId) =>
  (peers: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> =>
    peers.includes(peer) ? [...peers.filter((id) => id !== peer), peer] : peers
